//go:build linux

package main

import (
	"container/heap"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"runtime"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"tribune/netmodel"
)

// router connects namespaces. It reads the IP packets that each of them sends to its TUN device,
// samples their delay or loss from the model of a link, and writes them to the device of their
// destination. As in the simulated network, packets of one TCP stream do not overtake each other.
type router struct {
	link        netmodel.Link // the model of the link between any two machines
	devices     []unix.PollFd
	deviceOf    map[netip.Addr]int // index of the device for an address
	direct      netip.Addr         // the address without delays and losses
	oneWayLinks map[[2]netip.Addr]*oneWayLink
	lastDue     map[stream]time.Time // due time of the last packet of each stream
	pending     queue
	queued      int             // number of packets queued so far
	lateness    []time.Duration // how long after its due time each packet was delivered
	buffer      []byte
}

// oneWayLink is one direction of the link between two machines.
type oneWayLink struct {
	rng  *rand.Rand
	loss netmodel.Chain
}

// stream is one direction of a TCP connection.
type stream struct {
	from, to netip.AddrPort
}

// packet is a packet that waits for its delivery.
type packet struct {
	due    time.Time
	seq    int // position in the order of arrival
	device int
	data   []byte
}

// queue is a heap of packets.
type queue []packet

func (q queue) Len() int { return len(q) }
func (q queue) Less(i, j int) bool {
	if q[i].due.Equal(q[j].due) {
		return q[i].seq < q[j].seq
	}
	return q[i].due.Before(q[j].due)
}
func (q queue) Swap(i, j int) { q[i], q[j] = q[j], q[i] }
func (q *queue) Push(x any)   { *q = append(*q, x.(packet)) }
func (q *queue) Pop() any {
	last := (*q)[len(*q)-1]
	*q = (*q)[:len(*q)-1]
	return last
}

func newRouter(link netmodel.Link) *router {
	return &router{
		link: link, deviceOf: map[netip.Addr]int{}, direct: netip.MustParseAddr(directAddress),
		oneWayLinks: map[[2]netip.Addr]*oneWayLink{}, lastDue: map[stream]time.Time{},
		buffer: make([]byte, 1<<16),
	}
}

// tunName is the name of a namespace's device.
const tunName = "tun0"

// attach creates a TUN device in a namespace, given by its file, and routes addresses to it. The
// device disappears when the router closes it.
func (r *router) attach(namespace string, addresses ...netip.Addr) error {
	fd := -1
	err := inNamespace(namespace, func() (err error) {
		if fd, err = unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0); err != nil {
			return fmt.Errorf("/dev/net/tun: %w", err)
		}
		request, err := unix.NewIfreq(tunName)
		if err != nil {
			return err
		}
		request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
		return unix.IoctlIfreq(fd, unix.TUNSETIFF, request)
	})
	if fd >= 0 {
		for _, a := range addresses {
			r.deviceOf[a] = len(r.devices)
		}
		r.devices = append(r.devices, unix.PollFd{Fd: int32(fd), Events: unix.POLLIN})
	}
	return err
}

// inNamespace runs f on a thread in a network namespace. The thread ends afterwards.
func inNamespace(namespace string, f func() error) error {
	done := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked: Go ends the thread with the goroutine
		done <- func() error {
			fd, err := unix.Open(namespace, unix.O_RDONLY|unix.O_CLOEXEC, 0)
			if err != nil {
				return fmt.Errorf("%s: %w", namespace, err)
			}
			defer func() { _ = unix.Close(fd) }()
			if err := unix.Setns(fd, unix.CLONE_NEWNET); err != nil {
				return fmt.Errorf("entering %s: %w", namespace, err)
			}
			return f()
		}()
	}()
	return <-done
}

func (r *router) close() {
	for _, d := range r.devices {
		_ = unix.Close(int(d.Fd))
	}
}

// maxIdleWait is the maximum time that the router waits for packets before it checks whether to stop.
const maxIdleWait = 50 * time.Millisecond

// run routes packets until stop is closed. It waits in system calls on its own thread, since timers
// of the Go runtime may be a millisecond late.
func (r *router) run(stop <-chan struct{}) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if err := unix.Prctl(unix.PR_SET_TIMERSLACK, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("set timer slack: %w", err)
	}
	for {
		select {
		case <-stop:
			return nil
		default:
		}
		wait := maxIdleWait
		if len(r.pending) > 0 {
			wait = min(max(time.Until(r.pending[0].due), 0), maxIdleWait)
		}
		timeout := unix.NsecToTimespec(wait.Nanoseconds())
		if _, err := unix.Ppoll(r.devices, &timeout, nil); err != nil && !errors.Is(err, unix.EINTR) {
			return fmt.Errorf("waiting for packets: %w", err)
		}
		for i := range r.devices {
			if r.devices[i].Revents != 0 {
				r.read(i)
			}
		}
		r.deliver()
	}
}

// read reads all available packets from a device.
func (r *router) read(device int) {
	for {
		n, err := unix.Read(int(r.devices[device].Fd), r.buffer)
		if err != nil || n <= 0 {
			return // no more packets, or the device is not up yet
		}
		r.route(r.buffer[:n], time.Now())
	}
}

// route schedules or drops a packet.
func (r *router) route(data []byte, now time.Time) {
	from, to, s, ok := parse(data)
	device, known := r.deviceOf[to]
	if !ok || !known {
		return // not IPv4, or to an address that no machine has
	}
	due := now
	if from != r.direct && to != r.direct {
		l := r.oneWayLink(from, to)
		due = now.Add(r.link.Latency.Draw(l.rng))
		if l.loss.Lost(l.rng) {
			return
		}
	}
	if s != (stream{}) {
		if last := r.lastDue[s]; last.After(due) {
			due = last
		}
		r.lastDue[s] = due
	}
	r.queued++
	heap.Push(&r.pending, packet{due, r.queued, device, slices.Clone(data)})
}

func (r *router) oneWayLink(from, to netip.Addr) *oneWayLink {
	key := [2]netip.Addr{from, to}
	l := r.oneWayLinks[key]
	if l == nil {
		l = &oneWayLink{
			rng:  rand.New(rand.NewPCG(binary.BigEndian.Uint64(append(from.AsSlice(), to.AsSlice()...)), 1)),
			loss: r.link.Loss.Start(),
		}
		r.oneWayLinks[key] = l
	}
	return l
}

// deliver writes the packets that are due.
func (r *router) deliver() {
	for len(r.pending) > 0 {
		lateness := time.Since(r.pending[0].due)
		if lateness < 0 {
			return
		}
		p := r.next()
		r.lateness = append(r.lateness, lateness)
		// If the machine's queue is full the packet is lost, as in a real network.
		_, _ = unix.Write(int(r.devices[p.device].Fd), p.data)
	}
}

// next removes and returns the packet that is due first.
func (r *router) next() packet { return heap.Pop(&r.pending).(packet) }

// Offsets and values of an IPv4 header (RFC 791, section 3.1).
const (
	minHeaderSize     = 20
	protocolOffset    = 9
	sourceOffset      = 12
	destinationOffset = 16
	protocolTCP       = 6
)

// parse returns the addresses of an IPv4 packet and its TCP stream, if it has one.
func parse(data []byte) (from, to netip.Addr, s stream, ok bool) {
	if len(data) < minHeaderSize || data[0]>>4 != 4 {
		return from, to, s, false
	}
	from, _ = netip.AddrFromSlice(data[sourceOffset : sourceOffset+4])
	to, _ = netip.AddrFromSlice(data[destinationOffset : destinationOffset+4])
	headerSize := int(data[0]&0xf) * 4
	if data[protocolOffset] == protocolTCP && len(data) >= headerSize+4 {
		s.from = netip.AddrPortFrom(from, binary.BigEndian.Uint16(data[headerSize:]))
		s.to = netip.AddrPortFrom(to, binary.BigEndian.Uint16(data[headerSize+2:]))
	}
	return from, to, s, true
}
