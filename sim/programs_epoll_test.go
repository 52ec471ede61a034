package sim_test

import (
	"fmt"
	"math"
	"os"
	"runtime"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// watch returns a new epoll instance with an interest in fd.
func watch(fd int, mask uint32) int {
	instance := newEpoll()
	mustDo(unix.EpollCtl(instance, unix.EPOLL_CTL_ADD, fd, &unix.EpollEvent{Events: mask}))
	return instance
}

// nextEvents waits for an instance with one interest, and returns the names of the events, or "none" after the timeout.
func nextEvents(instance, milliseconds int) string {
	events, err := epollWait(instance, 1, milliseconds)
	mustDo(err)
	if len(events) == 0 {
		return "none"
	}
	return eventNames(events[0].Events)
}

// fill writes to a non-blocking descriptor until its buffer is full, and returns the number of bytes.
func fill(fd int) (total int) {
	for b := make([]byte, 1<<16); ; {
		n, err := unix.Write(fd, b)
		if err == unix.EAGAIN {
			return total
		}
		mustDo(err)
		total += n
	}
}

// drain reads size bytes from a non-blocking descriptor, and waits for edges in between.
func drain(fd, size int) {
	instance := watch(fd, unix.EPOLLIN|unix.EPOLLET)
	for b := make([]byte, 1<<16); size > 0; {
		n, err := unix.Read(fd, b[:min(len(b), size)])
		if err == unix.EAGAIN {
			nextEvents(instance, -1)
			continue
		}
		mustDo(err)
		size -= n
	}
	mustDo(unix.Close(instance))
}

// eventLoops covers what the random calls do not: waits that block, full buffers, and invalid arguments.
func eventLoops() {
	epollErrors()
	epollLegacyCalls()
	epollWaits()
	for _, kind := range []int{unix.AF_INET, unix.AF_UNIX} {
		epollConnections(kind)
	}
	ends := make([]int, 2)
	mustDo(unix.Pipe2(ends, unix.O_NONBLOCK))
	epollFullBuffer(ends[1], ends[0])
}

func epollErrors() {
	counter := newEventfd(0, 0)
	file, err := unix.Open("file", unix.O_CREAT|unix.O_RDWR, 0o600)
	mustDo(err)
	instance := newEpoll()
	const exclusive = unix.EPOLLIN | unix.EPOLLEXCLUSIVE
	for _, c := range []struct {
		name             string
		instance, op, fd int
		mask             uint32
	}{
		{"add a file", instance, unix.EPOLL_CTL_ADD, file, unix.EPOLLIN},
		{"add to an eventfd", counter, unix.EPOLL_CTL_ADD, instance, unix.EPOLLIN},
		{"an unknown operation", instance, 9, counter, unix.EPOLLIN},
		{"add an exclusive instance", instance, unix.EPOLL_CTL_ADD, newEpoll(), exclusive},
		{"add exclusive and one-shot", instance, unix.EPOLL_CTL_ADD, counter, exclusive | unix.EPOLLONESHOT},
		{"modify to exclusive", instance, unix.EPOLL_CTL_MOD, counter, exclusive},
		{"add exclusive", instance, unix.EPOLL_CTL_ADD, counter, exclusive | unix.EPOLLET},
		{"modify from exclusive", instance, unix.EPOLL_CTL_MOD, counter, unix.EPOLLIN},
	} {
		fmt.Printf("%s: %v\n", c.name, unix.EpollCtl(c.instance, c.op, c.fd, &unix.EpollEvent{Events: c.mask}))
	}
	fmt.Println("modify without an event:", unix.EpollCtl(instance, unix.EPOLL_CTL_MOD, counter, nil))
	fmt.Println("delete without an event:", unix.EpollCtl(instance, unix.EPOLL_CTL_DEL, counter, nil))
	fmt.Println(epollWait(instance, 0, 0))
	fmt.Println(epollWait(counter, 1, 0))
	fmt.Println(unix.EpollCreate1(unix.O_NONBLOCK))
	fmt.Println(unix.Eventfd(0, unix.O_APPEND))
}

// epollLegacyCalls uses the older calls that only amd64 has. On arm64, package syscall uses their successors.
func epollLegacyCalls() {
	fmt.Println(syscall.EpollCreate(0))
	instance, err := syscall.EpollCreate(1)
	mustDo(err)
	counter := newEventfd(1, 0)
	if runtime.GOARCH == "amd64" {
		const sysEventfd = 284
		fd, _, errno := syscall.Syscall(sysEventfd, 1, math.MaxUint32, 0) // it takes no flags
		fmt.Println("eventfd:", errno)
		counter = int(fd)
	}
	mustDo(syscall.EpollCtl(instance, syscall.EPOLL_CTL_ADD, counter, &syscall.EpollEvent{Events: syscall.EPOLLIN, Fd: 7}))
	events := make([]syscall.EpollEvent, 2)
	n, err := syscall.EpollWait(instance, events, 0)
	fmt.Println("epoll_wait:", n, err, events)
}

func epollWaits() {
	counter := newEventfd(0, 0)
	inner := watch(counter, unix.EPOLLIN)
	start := time.Now()
	fmt.Println("after a timeout:", nextEvents(inner, 20), time.Since(start) >= 20*time.Millisecond)

	// Go's own poller waits for an instance, which watches another one.
	outer := watch(inner, unix.EPOLLIN)
	mustDo(unix.SetNonblock(outer, true))
	f := os.NewFile(uintptr(outer), "epoll")
	raw, err := f.SyscallConn()
	mustDo(err)
	time.AfterFunc(shortDelay, func() { mustDo(addToEventfd(counter, math.MaxUint64-1)) })
	fmt.Println("nested:", raw.Read(func(uintptr) bool { return nextEvents(outer, 0) != "none" }), f.Close())

	time.AfterFunc(shortDelay, func() { drain(counter, 8) })
	fmt.Println("a blocking write to a full eventfd:", addToEventfd(counter, 1))
}

// epollConnections watches a listener and both ends of a connection.
func epollConnections(family int) {
	open := func() int {
		fd, err := unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_NONBLOCK, 0)
		mustDo(err)
		return fd
	}
	address := unix.Sockaddr(anyPort())
	if family == unix.AF_UNIX {
		address = &unix.SockaddrUnix{Name: "socket"}
	}
	listener, client := open(), open()
	listenerEvents := watch(listener, unix.EPOLLIN|unix.EPOLLET)
	fmt.Println("before listen:", nextEvents(listenerEvents, 0))
	mustDo(unix.Bind(listener, address))
	mustDo(unix.Listen(listener, 8))
	for _, fd := range []int{client, open()} { // the second one is an edge too, although the first is still queued
		fmt.Println("connect:", unix.Connect(fd, addressOf(listener)))
		fmt.Println("listener:", nextEvents(listenerEvents, -1), nextEvents(listenerEvents, 0))
	}
	server, _, err := unix.Accept4(listener, unix.SOCK_NONBLOCK)
	mustDo(err)
	_, _, _, _, err = unix.Recvmsg(server, make([]byte, 1), nil, unix.MSG_ERRQUEUE) // as netpoll does after EPOLLERR
	fmt.Println("the queue of errors:", err)
	epollFullBuffer(client, server)
	mustDo(unix.Shutdown(listener, unix.SHUT_RDWR))
	fmt.Println("listener after shutdown:", nextEvents(listenerEvents, -1))
}

// epollFullBuffer waits for the edge that follows a failed write.
func epollFullBuffer(writer, reader int) {
	instance := watch(writer, unix.EPOLLOUT|unix.EPOLLET)
	fmt.Println("empty buffer:", nextEvents(instance, -1), nextEvents(instance, 0))
	drain(reader, fill(writer))
	fmt.Println("drained buffer:", nextEvents(instance, -1))
}
