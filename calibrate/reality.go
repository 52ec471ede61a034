//go:build linux

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"tribune/impl/host"
)

// realCluster runs real agents, each as a process in its own network namespace.
type realCluster struct {
	Program string // path of the agent
	Dir     string // directory of the agents' data and logs
	Prefix  string // prefix of the namespaces' names
	Plan    Plan

	running   map[string]*exec.Cmd
	costMeter *costMeter
}

// realResults holds the real measurements of a plan.
type realResults struct {
	Plan    Plan
	Samples Samples
	Machine Machine
	Late    []time.Duration // how long after its due time the router delivered each packet; runReal clears it
}

// helpers maps the argument of each helper process to its main function. The -measure process runs the router and
// starts the -probe process in the prober's namespace. The -probe process starts the agents.
func helpers() map[string]func(context.Context, realCluster) (realResults, error) {
	return map[string]func(context.Context, realCluster) (realResults, error){"-measure": measureReal, "-probe": probeMain}
}

// runHelper runs one of the functions in helpers. It reads JSON input from stdin and writes JSON results to stdout.
func runHelper(helper func(context.Context, realCluster) (realResults, error)) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	var r realCluster
	if err := json.NewDecoder(os.Stdin).Decode(&r); err != nil {
		return err
	}
	results, err := helper(ctx, r)
	if err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(results)
}

// niceness is added to the nice value of the real agents, the probe and the router. It raises their priority, so that
// other processes on the machine affect the measurements less.
const niceness = -15

// spawnHelper runs a helper process, which gets SIGTERM if this one exits. wrapper is a command prefix.
func (r realCluster) spawnHelper(ctx context.Context, arg string, wrapper ...string) (results realResults, err error) {
	self, err := os.Executable()
	if err != nil {
		return results, err
	}
	in, err := json.Marshal(r)
	if err != nil {
		return results, err
	}
	command := append(wrapper, self, arg)
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Stdin = bytes.NewReader(in)
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = requestTimeout
	out, err := cmd.Output()
	switch {
	case ctx.Err() != nil:
		return results, errInterrupted
	case err != nil:
		return results, fmt.Errorf("%s, with the agents' logs in %s: %w", arg, r.Dir, err)
	}
	return results, json.Unmarshal(out, &results)
}

var errInterrupted = errors.New("interrupted")

var _ nodeController = (*realCluster)(nil)

// namePrefix is the common prefix of all namespaces that this program creates; the process ID follows.
const namePrefix = "tribune-calibrate-"

// namespaceDir is the directory in which `ip netns` keeps namespaces.
const namespaceDir = "/run/netns"

// unsupportedReason returns the reason if this machine cannot run the real measurements; "" if it can.
func unsupportedReason() string {
	if os.Getuid() != 0 {
		return "network namespaces need root"
	}
	if _, err := exec.LookPath("ip"); err != nil {
		return "the ip command is missing (apt-get install iproute2)"
	}
	if _, err := os.Stat("/dev/net/tun"); err != nil {
		return "TUN devices are unavailable: " + err.Error()
	}
	name := namePrefix + strconv.Itoa(os.Getpid()) + "-try"
	if err := ip("netns", "add", name); err != nil {
		return "network namespaces cannot be created here: " + err.Error()
	}
	if err := ip("netns", "del", name); err != nil {
		return err.Error()
	}
	return ""
}

// ip runs iproute2's ip command.
func ip(args ...string) error {
	if out, err := exec.Command("ip", args...).CombinedOutput(); err != nil {
		return fmt.Errorf("ip %s: %w: %s", strings.Join(args, " "), err, bytes.TrimSpace(out))
	}
	return nil
}

// measureReal takes the measurements of a plan on real agents.
func measureReal(ctx context.Context, r realCluster) (results realResults, err error) {
	rt := newRouter(r.Plan.Link.model())
	defer rt.close()
	defer func() { err = errors.Join(err, r.removeNamespaces()) }()
	for _, n := range append(nodes(), node{name: prober, address: proberAddress}) {
		if err := r.connect(n, rt); err != nil {
			return results, err
		}
	}
	stop, routerErr := make(chan struct{}), make(chan error, 1)
	go func() { routerErr <- rt.run(stop) }()
	results, err = r.spawnHelper(ctx, "-probe", "ip", "netns", "exec", r.Prefix+prober)
	close(stop)
	err = errors.Join(err, <-routerErr)
	results.Late = rt.lateness
	return results, err
}

// connect creates a node's namespace and connects it to the router.
func (r *realCluster) connect(n node, rt *router) error {
	ns := r.Prefix + n.name
	if err := ip("netns", "add", ns); err != nil {
		return err
	}
	addresses := []string{n.address}
	if n.name == prober {
		addresses = append(addresses, directAddress)
	}
	commands := [][]string{{"link", "set", "lo", "up"}}
	var ips []netip.Addr
	for _, a := range addresses {
		commands = append(commands, []string{"addr", "add", a + "/24", "dev", tunName})
		ips = append(ips, netip.MustParseAddr(a))
	}
	if err := rt.attach(filepath.Join(namespaceDir, ns), ips...); err != nil {
		return err
	}
	for _, args := range append(commands, []string{"link", "set", tunName, "up"}) {
		if err := ip(append([]string{"-n", ns}, args...)...); err != nil {
			return err
		}
	}
	// Use Reno congestion control, as the simulator does, whatever the host's default is. Reno is always allowed
	// in a namespace.
	return inNamespace(filepath.Join(namespaceDir, ns), func() error {
		return os.WriteFile("/proc/sys/net/ipv4/tcp_congestion_control", []byte("reno"), 0o644)
	})
}

// removeNamespaces removes the namespaces of this run, and those left by processes that have exited.
func (r *realCluster) removeNamespaces() error {
	entries, err := os.ReadDir(namespaceDir)
	if err != nil {
		return err
	}
	var errs []error
	for _, e := range entries {
		pidText, _, found := strings.Cut(strings.TrimPrefix(e.Name(), namePrefix), "-")
		if !found || !strings.HasPrefix(e.Name(), namePrefix) {
			continue
		}
		pid, err := strconv.Atoi(pidText)
		if err != nil || !strings.HasPrefix(e.Name(), r.Prefix) && syscall.Kill(pid, 0) == nil {
			continue
		}
		errs = append(errs, ip("netns", "del", e.Name()))
	}
	return errors.Join(errs...)
}

// probeMain takes the measurements. The agents are child processes, and exit with this one.
func probeMain(ctx context.Context, r realCluster) (results realResults, err error) {
	r.running = map[string]*exec.Cmd{}
	if r.costMeter, err = newCostMeter(r.Dir); err != nil {
		return results, err
	}
	logf := func(format string, args ...any) {
		fmt.Fprintf(os.Stderr, "  "+format+"\n", args...)
	}
	s, err := measure(ctx, r.Plan, host.Real().Network(), &r, logf)
	for name := range r.running {
		err = errors.Join(err, r.Kill(name))
	}
	return realResults{Plan: r.Plan, Samples: s, Machine: r.costMeter.costs}, err
}

// Start implements nodeController.
func (r *realCluster) Start(name string) error {
	for _, n := range nodes() {
		if n.name != name {
			continue
		}
		log, err := os.OpenFile(filepath.Join(r.Dir, name+".log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
		if err != nil {
			return err
		}
		defer func() { _ = log.Close() }() // the agent has it open
		args := append([]string{"netns", "exec", r.Prefix + name, r.Program, "agent"},
			n.arguments(filepath.Join(r.Dir, name))...)
		cmd := exec.Command("ip", args...)
		cmd.Stdout, cmd.Stderr = log, log
		cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
		if err := cmd.Start(); err != nil {
			return err
		}
		r.running[name] = cmd
		return nil
	}
	return fmt.Errorf("there is no node %q", name)
}

// Kill implements nodeController.
func (r *realCluster) Kill(name string) error {
	cmd := r.running[name]
	delete(r.running, name)
	if err := cmd.Process.Kill(); err != nil {
		return fmt.Errorf("kill %s: %w", name, err)
	}
	// Kill also succeeds on a zombie, so only the exit status shows whether the agent had already exited.
	if err := cmd.Wait(); cmd.ProcessState == nil {
		return fmt.Errorf("wait for %s: %w", name, err)
	}
	if cmd.ProcessState.Sys().(syscall.WaitStatus).Signal() != syscall.SIGKILL {
		return fmt.Errorf("%s exited unexpectedly: %v", name, cmd.ProcessState)
	}
	return nil
}

// SetLink implements nodeController.
func (r *realCluster) SetLink(name string, up bool) error {
	state := "down"
	if up {
		state = "up"
	}
	return ip("-n", r.Prefix+name, "link", "set", tunName, state)
}

// MeasureCosts implements nodeController.
func (r *realCluster) MeasureCosts(ctx context.Context, name string) error {
	for _, n := range nodes() {
		if n.name == name {
			return r.costMeter.measure(ctx, n.address)
		}
	}
	return fmt.Errorf("there is no node %q", name)
}
