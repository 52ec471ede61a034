//go:build linux

package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/prometheus/procfs"
)

// cluster is a running system: a process for each server, with its data in a folder of its own.
type cluster struct {
	system  system
	servers []server
	ctx     context.Context // ends when the cluster closes or a server has ended
	stop    context.CancelCauseFunc
	running []*exec.Cmd
	wait    sync.WaitGroup // for the processes
}

// grace is the time that a server has to end before it is killed.
const grace = 10 * time.Second

// start starts a cluster whose data go below a folder. The caller must close it. The servers also
// end with the context, and when this process dies.
func start(ctx context.Context, s system, count int, dir string) (*cluster, error) {
	c := &cluster{system: s}
	c.ctx, c.stop = context.WithCancelCause(ctx)
	for i := range count {
		// Connections of clients have the source 127.0.0.1, which leaves the ports of other addresses free.
		at := server{name: fmt.Sprintf("server-%d", i), ip: netip.AddrFrom4([4]byte{127, 0, 0, byte(i + 2)})}
		at.dir = filepath.Join(dir, at.name)
		if err := errors.Join(at.choosePorts(), os.Mkdir(at.dir, 0o700)); err != nil {
			c.close()
			return nil, err
		}
		c.servers = append(c.servers, at)
	}
	for i := range c.servers {
		if err := c.launch(i); err != nil {
			c.close()
			return nil, err
		}
	}
	return c, nil
}

func (c *cluster) launch(i int) error {
	log, err := os.Create(c.servers[i].log())
	if err != nil {
		return err
	}
	defer log.Close() // the process has its own descriptor
	command := c.system.command(c.servers, i)
	p := exec.CommandContext(c.ctx, command[0], command[1:]...)
	p.Stdout, p.Stderr = log, log
	p.Cancel = func() error { return p.Process.Signal(syscall.SIGTERM) }
	p.WaitDelay = grace
	// Its own group: the terminal's interrupt reaches only this process, which then stops the servers.
	p.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if err := p.Start(); err != nil {
		return err
	}
	c.running = append(c.running, p)
	c.wait.Go(func() {
		err := p.Wait()
		if c.ctx.Err() == nil {
			c.stop(c.explain(i, fmt.Errorf("the server has ended: %w", cmp.Or(err, errors.New("without an error")))))
		}
	})
	return nil
}

func (s server) log() string { return s.dir + ".log" }

// close stops all servers and waits for them.
func (c *cluster) close() {
	c.stop(nil)
	c.wait.Wait()
}

// Ports for servers. The kernel gives the ports above to programs that ask for any free one, which
// could take a server's port before the server opens it.
const firstPort, lastPort = 10000, 32000

// choosePorts finds ports that are free for TCP and UDP.
func (s *server) choosePorts() error {
	const attempts = 1000
	found := 0
	for range attempts {
		port := uint16(firstPort + rand.IntN(lastPort-firstPort))
		if slices.Contains(s.ports[:found], port) || !isFree(netip.AddrPortFrom(s.ip, port)) {
			continue
		}
		s.ports[found] = port
		if found++; found == len(s.ports) {
			return nil
		}
	}
	return fmt.Errorf("no free ports on %s", s.ip)
}

func isFree(at netip.AddrPort) bool {
	tcp, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(at))
	if err != nil {
		return false
	}
	udp, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(at))
	if err == nil {
		err = udp.Close()
	}
	return errors.Join(err, tcp.Close()) == nil
}

// usage is the processor time and memory of a cluster's servers.
type usage struct {
	cpuSeconds float64 // seconds
	memory     float64 // bytes now
	peakMemory float64 // the most bytes since the start
	others     float64 // seconds of processor time of all programs but the servers and this one
}

// usage adds up the servers.
func (c *cluster) usage() (sum usage, err error) {
	all, err := busySeconds()
	if err != nil {
		return sum, err
	}
	self, err := procfs.Self()
	if err != nil {
		return sum, err
	}
	own, err := self.Stat()
	if err != nil {
		return sum, err
	}
	for i, p := range c.running {
		of, err := procfs.NewProc(p.Process.Pid)
		if err != nil {
			return sum, c.explain(i, err)
		}
		stat, err := of.Stat()
		if err != nil {
			return sum, c.explain(i, err)
		}
		status, err := of.NewStatus()
		if err != nil {
			return sum, c.explain(i, err)
		}
		sum.cpuSeconds += stat.CPUTime()
		sum.memory += float64(status.VmRSS)
		sum.peakMemory += float64(status.VmHWM)
	}
	sum.others = all - own.CPUTime() - sum.cpuSeconds
	return sum, nil
}

// explain adds the end of a server's log to an error.
func (c *cluster) explain(i int, err error) error {
	text, _ := os.ReadFile(c.servers[i].log()) // the error says enough without it
	const end = 2000
	return fmt.Errorf("%s, %s: %w\n%s", c.system.name(), c.servers[i].name, err,
		bytes.TrimSpace(text[max(len(text)-end, 0):]))
}
