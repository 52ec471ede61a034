//go:build linux

package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/prometheus/procfs"
)

// cluster is a running system: one process per server, each with its own data directory.
type cluster struct {
	system    system
	servers   []server
	ctx       context.Context // canceled with start's context, by close, or when a server exits
	stop      context.CancelCauseFunc
	processes []process
	wg        sync.WaitGroup // waits for the processes to exit
	next      atomic.Int64   // number of the next request that load.repeat sends
	agent     *cluster       // a client agent of these servers; may be nil
}

// process is the process of a server.
type process struct {
	*exec.Cmd
	stop   context.CancelFunc // sends SIGTERM, or SIGKILL if abrupt is set
	abrupt *atomic.Bool
	exited chan struct{}
}

// gracePeriod is the time that a server has to exit before it is killed.
const gracePeriod = 10 * time.Second

// start starts a cluster whose data directories are in dir. The caller must close it. The servers also stop
// when ctx is canceled, and when this process dies.
func start(ctx context.Context, s system, count int, dir string) (*cluster, error) {
	c := &cluster{system: s}
	for i := range count {
		// Server addresses begin at 127.0.0.2, so that their ports cannot collide with the clients' on 127.0.0.1.
		srv := server{name: fmt.Sprintf("server-%d", i), ip: netip.AddrFrom4([4]byte{127, 0, 0, byte(i + 2)})}
		srv.dir = filepath.Join(dir, srv.name)
		if err := errors.Join(srv.choosePorts(), os.Mkdir(srv.dir, 0o700)); err != nil {
			return nil, err
		}
		c.servers = append(c.servers, srv)
	}
	if err := c.launchAll(ctx); err != nil {
		return nil, err
	}
	return c, nil
}

// launchAll starts the servers of a new or closed cluster.
func (c *cluster) launchAll(ctx context.Context) error {
	c.ctx, c.stop = context.WithCancelCause(ctx)
	c.processes = nil
	for i := range c.servers {
		p, err := c.launch(i)
		if err != nil {
			c.close()
			return err
		}
		c.processes = append(c.processes, p)
	}
	return nil
}

// restart stops a server gracefully, and starts it again once it has exited.
func (c *cluster) restart(i int) (err error) {
	c.processes[i].stop()
	<-c.processes[i].exited
	c.processes[i], err = c.launch(i)
	return err
}

// kill ends a server without warning, and waits until it has exited.
func (c *cluster) kill(i int) {
	p := c.processes[i]
	p.abrupt.Store(true)
	p.stop()
	<-p.exited
}

// freeze suspends a server until the cluster closes.
func (c *cluster) freeze(i int) error {
	p := c.processes[i]
	p.abrupt.Store(true) // it could not handle SIGTERM
	return p.Process.Signal(syscall.SIGSTOP)
}

func (c *cluster) launch(i int) (process, error) {
	log, err := os.Create(c.servers[i].logFile())
	if err != nil {
		return process{}, err
	}
	command := c.system.command(c.servers, i)
	ctx, stop := context.WithCancel(c.ctx)
	p := process{exec.CommandContext(ctx, command[0], command[1:]...), stop, new(atomic.Bool), make(chan struct{})}
	// A writer that is not a file gets a pipe. Wait then also waits for the processes that inherit it, such as a tracer.
	output := struct{ io.Writer }{log}
	p.Stdout = output
	p.Stderr = output
	p.Cancel = func() error {
		if p.abrupt.Load() {
			return p.Process.Kill()
		}
		return p.Process.Signal(syscall.SIGTERM)
	}
	p.WaitDelay = gracePeriod
	// With a separate process group, the terminal's interrupt reaches only this process, which then stops
	// the servers.
	p.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if err := p.Start(); err != nil {
		stop()
		return process{}, errors.Join(err, log.Close())
	}
	c.wg.Go(func() {
		defer close(p.exited)
		defer log.Close() // the log is optional
		err := p.Wait()
		if ctx.Err() == nil {
			c.stop(c.withLog(i, fmt.Errorf("the server exited: %w", cmp.Or(err, errors.New("exit status 0")))))
		}
	})
	return p, nil
}

func (s server) logFile() string { return s.dir + ".log" }

// close stops all servers and waits for them.
func (c *cluster) close() {
	c.stop(nil)
	c.wg.Wait()
}

// The range of ports for servers. It lies below the ephemeral ports, which another program could take
// before the server opens them.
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
	return fmt.Errorf("too few free ports on %s", s.ip)
}

func isFree(addr netip.AddrPort) bool {
	tcp, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(addr))
	if err != nil {
		return false
	}
	udp, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(addr))
	if err == nil {
		err = udp.Close()
	}
	return errors.Join(err, tcp.Close()) == nil
}

// usage is the processor time and memory of a cluster's servers.
type usage struct {
	cpuSeconds float64
	memory     float64 // resident bytes
	peakMemory float64 // sum of each server's peak resident bytes
	otherCPU   float64 // busySeconds minus the processor time of the servers, their tracers and this process
}

// usage returns the total resource usage of the servers, and of their client agent.
func (c *cluster) usage() (sum usage, err error) {
	machineCPU, err := busySeconds()
	if err != nil {
		return sum, err
	}
	self, err := procfs.Self()
	if err != nil {
		return sum, err
	}
	selfStat, err := self.Stat()
	if err != nil {
		return sum, err
	}
	tracersCPU, err := c.addUsage(&sum)
	if err == nil && c.agent != nil {
		_, err = c.agent.addUsage(&sum)
	}
	sum.otherCPU = machineCPU - selfStat.CPUTime() - sum.cpuSeconds - tracersCPU
	return sum, err
}

// addUsage adds the usage of the cluster's own processes to sum, and returns the processor time of their tracers.
func (c *cluster) addUsage(sum *usage) (tracersCPU float64, err error) {
	for i, p := range c.processes {
		proc, err := procfs.NewProc(p.Process.Pid)
		if err != nil {
			return 0, c.withLog(i, err)
		}
		stat, err := proc.Stat()
		if err != nil {
			return 0, c.withLog(i, err)
		}
		status, err := proc.NewStatus()
		if err != nil {
			return 0, c.withLog(i, err)
		}
		tracerCPU, err := tracerSeconds(p.Process.Pid)
		if err != nil {
			return 0, c.withLog(i, err)
		}
		tracersCPU += tracerCPU
		sum.cpuSeconds += stat.CPUTime()
		sum.memory += float64(status.VmRSS)
		sum.peakMemory += float64(status.VmHWM)
	}
	return tracersCPU, nil
}

// withLog appends the end of a server's log to an error.
func (c *cluster) withLog(i int, err error) error {
	text, _ := os.ReadFile(c.servers[i].logFile()) // the log is optional
	const maxLogBytes = 2000
	return fmt.Errorf("%s, %s: %w\n%s", c.system.name(), c.servers[i].name, err,
		bytes.TrimSpace(text[max(len(text)-maxLogBytes, 0):]))
}
