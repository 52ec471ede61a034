package sim_test

import (
	"fmt"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"tribune/netmodel"
	"tribune/sim"
	"tribune/sim/simnet"
)

// The test cases in this file cover what the comparisons with Linux cannot: epoll under faults, and exact times.

// epollTimeouts tests that a timeout runs on the node's monotonic clock.
func epollTimeouts(s *fixture) {
	for i, c := range []struct {
		fault  string
		inject func(n *sim.Node, counter int) // 1 s into a wait of 10 s
		want   string
	}{
		{"no fault", func(*sim.Node, int) {}, "none after 10s"},
		{"a jump forward", func(n *sim.Node, _ int) { n.Jump(time.Hour) }, "none after 10s"},
		{"a jump back", func(n *sim.Node, _ int) { n.Jump(-time.Hour) }, "none after 10s"},
		{"a fast clock", func(n *sim.Node, _ int) { n.Drift(3, 1) }, "none after 4s"},
		{"a pause", func(n *sim.Node, _ int) { s.After(time.Minute, n.Pause()) }, "none after 1m1s"},
		{"an event", func(n *sim.Node, counter int) { n.Do(func() { s.must(addToEventfd(counter, 1)) }) }, "IN after 1s"},
	} {
		n := s.bootNode(fmt.Sprint("n", i))
		var counter int
		var got string
		start := s.Now()
		n.Go(func() {
			counter = newEventfd(0, 0)
			events := nextEvents(watch(counter, unix.EPOLLIN), 10_000)
			got = fmt.Sprint(events, " after ", (s.Now() - start).Round(time.Millisecond))
		})
		time.Sleep(time.Second)
		c.inject(n, counter)
		time.Sleep(2 * time.Minute)
		expect(s, "epoll_wait with "+c.fault, got, c.want)
	}
}

// epollPwait2 tests the timeouts of epoll_pwait2, which older releases of Linux lack.
func epollPwait2(s *fixture) {
	s.bootNode("n").Do(func() {
		for _, c := range []struct {
			timeout *unix.Timespec
			want    string
		}{
			{&unix.Timespec{Nsec: 500_000}, "0 events after 500µs"},
			{&unix.Timespec{Nsec: -1}, "EINVAL"},
			{&unix.Timespec{Sec: 1 << 62}, "1 events after 1s"},
			{nil, "1 events after 1s"},
		} {
			counter := newEventfd(0, 0)
			instance := watch(counter, unix.EPOLLIN)
			time.AfterFunc(time.Second, func() { s.must(addToEventfd(counter, 1)) })
			start := time.Now()
			var event unix.EpollEvent
			n, _, errno := unix.Syscall6(unix.SYS_EPOLL_PWAIT2, uintptr(instance), uintptr(unsafe.Pointer(&event)), 1,
				uintptr(unsafe.Pointer(c.timeout)), 0, 0)
			got := fmt.Sprint(n, " events after ", time.Since(start).Round(100*time.Microsecond))
			if errno != 0 {
				got = unix.ErrnoName(errno)
			}
			expect(s, fmt.Sprint("epoll_pwait2 with the timeout ", c.timeout), got, c.want)
		}
	})
}

// epollBusyLoop tests that a loop with the timeout 0 is slowed down only if it has no pauses of its own.
func epollBusyLoop(s *fixture) {
	s.bootNode("n").Do(func() {
		counter := newEventfd(0, 0)
		instance := watch(counter, unix.EPOLLIN)
		start := time.Now()
		for range 1000 {
			nextEvents(instance, 0)
			time.Sleep(time.Millisecond)
		}
		expect(s, "the duration of 1000 calls with pauses of 1ms", time.Since(start).Round(100*time.Millisecond), time.Second)

		time.AfterFunc(time.Second, func() { s.must(addToEventfd(counter, 1)) })
		calls := 0
		for nextEvents(instance, 0) == "none" {
			calls++
		}
		if calls > 2000 {
			s.errorf("a busy loop made %d calls of epoll_wait in 1s, want at most 2000", calls)
		}
	})
}

// epollDescriptors tests the limit of descriptors, and that a wait outlasts the descriptor of its instance.
func epollDescriptors(s *fixture) {
	n := s.bootNode("n")
	n.Do(func() {
		counter := newEventfd(0, 0)
		instance := watch(counter, unix.EPOLLIN)
		time.AfterFunc(time.Second, func() { s.must(unix.Close(instance)) })
		time.AfterFunc(2*time.Second, func() { s.must(addToEventfd(counter, 1)) })
		expect(s, "the events of an instance that is closed during the wait", nextEvents(instance, 10_000), "IN")
	})
	n.DenyDescriptors()
	n.Do(func() {
		_, err := unix.EpollCreate1(0)
		expectError(s, "epoll_create1 without descriptors", err, unix.EMFILE)
		_, err = unix.Eventfd(0, 0)
		expectError(s, "eventfd without descriptors", err, unix.EMFILE)
	})
}

// watchedConnection is a TCP connection between two nodes. An edge-triggered instance watches the client's end.
type watchedConnection struct {
	client, server     *sim.Node
	clientFD, serverFD int
	instance           int
}

// connectWatched adds two nodes, connects them, and takes the first edge.
func (s *fixture) connectWatched() (c watchedConnection) {
	c.client = s.bootNode(fmt.Sprint("client", len(s.Nodes())))
	c.server = s.bootNode(fmt.Sprint("server", len(s.Nodes())))
	address := &unix.SockaddrInet4{Addr: c.server.Addrs()[0].As4(), Port: 80}
	var listener int
	c.server.Do(func() {
		listener = newSocket(unix.SOCK_STREAM)
		s.must(unix.Bind(listener, address))
		s.must(unix.Listen(listener, 1))
	})
	c.client.Do(func() {
		c.clientFD = newSocket(unix.SOCK_STREAM)
		s.must(unix.SetsockoptInt(c.clientFD, unix.SOL_SOCKET, unix.SO_KEEPALIVE, 1))
		s.must(unix.SetsockoptInt(c.clientFD, unix.IPPROTO_TCP, unix.TCP_KEEPIDLE, 10))
		s.must(unix.SetsockoptInt(c.clientFD, unix.IPPROTO_TCP, unix.TCP_KEEPINTVL, 1))
		c.instance = watch(c.clientFD, unix.EPOLLIN|unix.EPOLLOUT|unix.EPOLLRDHUP|unix.EPOLLET)
		expectError(s, "connect", unix.Connect(c.clientFD, address), unix.EINPROGRESS)
		expect(s, "the events after connect", nextEvents(c.instance, -1), "OUT")
	})
	c.server.Do(func() {
		nextEvents(watch(listener, unix.EPOLLIN), -1)
		var err error
		c.serverFD, _, err = unix.Accept4(listener, unix.SOCK_NONBLOCK)
		s.must(err)
	})
	return c
}

// epollNetworkFaults tests that each way in which a connection can end wakes a wait.
func epollNetworkFaults(s *fixture) {
	const broken = "IN|OUT|ERR|HUP|RDHUP"
	const timeout = 30_000 // in milliseconds; longer than keepalive takes to give up
	for _, f := range []struct {
		fault  string
		inject func(watchedConnection)
		want   string
	}{
		{"no fault", func(watchedConnection) {}, "none"},
		{"a kill of the peer", func(c watchedConnection) { c.server.Kill() }, "IN|OUT|RDHUP"},
		{"a power failure of the peer", func(c watchedConnection) { c.server.Crash() }, broken},
		{"a reset", func(c watchedConnection) { s.Net().ResetConns(c.client.Name()) }, broken},
		{"a reset during a pause that outlasts the timeout", func(c watchedConnection) {
			s.After(time.Minute, c.client.Pause())
			s.Net().ResetConns(c.client.Name())
		}, broken},
		{"a kill of both ends", func(c watchedConnection) {
			c.client.Kill()
			c.server.Kill()
		}, "no result"},
	} {
		c := s.connectWatched()
		got := "no result"
		c.client.Go(func() { got = nextEvents(c.instance, timeout) })
		time.Sleep(time.Second)
		f.inject(c)
		time.Sleep(2 * time.Minute)
		expect(s, "the events after "+f.fault, got, f.want)
	}
	s.bootNode("lonely").Do(func() {
		fd := newSocket(unix.SOCK_STREAM)
		nobody := &unix.SockaddrInet4{Addr: [4]byte{10, 0, 0, 250}, Port: 80}
		expectError(s, "connect to an unknown address", unix.Connect(fd, nobody), unix.EINPROGRESS)
		instance := watch(fd, unix.EPOLLOUT|unix.EPOLLET)
		expect(s, "the events while connecting to an unknown address", nextEvents(instance, 0), "none")
		expect(s, "the events after connecting to an unknown address", nextEvents(instance, timeout), "OUT|ERR|HUP")
	})
}

// epollSendEdges tests which acknowledgements are edges.
func epollSendEdges(s *fixture) {
	c := s.connectWatched()
	next := func() (events string) {
		c.client.Do(func() { events = nextEvents(c.instance, 10_000) })
		return events
	}
	unread := 1
	c.client.Do(func() {
		_, err := unix.Write(c.clientFD, []byte("x"))
		s.must(err)
	})
	expect(s, "the events after a small write", next(), "none")

	for events := "OUT"; events == "OUT"; events = next() { // until the buffer of the peer is full too
		c.client.Do(func() { unread += fill(c.clientFD) })
	}
	c.server.Go(func() { drain(c.serverFD, unread) })
	c.client.Do(func() {
		expect(s, "the events after the peer has begun to read", nextEvents(c.instance, 10_000), "OUT")
		const bufferSize = 256 << 10
		if unsent, err := unix.IoctlGetUint32(c.clientFD, unix.SIOCOUTQ); unsent > bufferSize*2/3 || err != nil {
			s.errorf("SIOCOUTQ at EPOLLOUT = %d, %v; want at most two thirds of %d", unsent, err, bufferSize)
		}
	})
	expect(s, "the events after further acknowledgements", next(), "none")

	c.client.Do(func() { s.must(unix.Shutdown(c.clientFD, unix.SHUT_WR)) })
	expect(s, "the events after shutdown", next(), "OUT")
	expect(s, "the events after the acknowledgement of the FIN", next(), "OUT")
	expect(s, "the later events", next(), "none")
}

// epollLossyTransfer tests that no edge goes missing in a transfer with lost and reordered packets and a partition.
func epollLossyTransfer(s *fixture) {
	const size = 2 << 20
	c := s.connectWatched()
	link := simnet.Between([]string{c.client.Name()}, []string{c.server.Name()})
	s.Net().Add(simnet.Lose("loss", link, netmodel.Bernoulli(0.05)))
	s.Net().Add(simnet.Reorder("reorder", link, 0.05, time.Millisecond))
	s.After(5*time.Second, s.Net().Add(simnet.Block("partition", link)))
	c.client.Go(func() {
		for sent := fill(c.clientFD); sent < size; sent += fill(c.clientFD) {
			nextEvents(c.instance, -1)
		}
	})
	received := false
	c.server.Go(func() {
		drain(c.serverFD, size)
		received = true
	})
	time.Sleep(5 * time.Minute)
	expect(s, "all data has arrived after 5 minutes", received, true)
}
