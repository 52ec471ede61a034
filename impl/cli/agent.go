package cli

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"tribune/impl/agent"
	"tribune/impl/base/logging"
	"tribune/impl/base/metrics"
	"tribune/impl/config"
)

func agentCommand() command {
	return command{
		usage:    "[options]",
		synopsis: "Runs an agent",
		about: "Starts an agent and runs until it is signaled to stop or told to leave. The\n" +
			"agent is a member of a cluster and serves the HTTP API.",
		local:    true,
		unparsed: true, // package config parses the flags
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			// Define config.Load's flags only so that -h lists them.
			config.Flags(f)
			return agentCall{c}.run
		},
	}
}

// agentCall is an invocation of "tribune agent".
type agentCall struct{ *call }

func (c agentCall) run(args []string) (err error) {
	if c.OutliveReaders != nil {
		c.OutliveReaders()
	}
	settings, err := config.Load(args)
	if err != nil {
		return err
	}
	if settings.Dev && settings.DataDir == "" {
		settings.DataDir = filepath.Join(os.TempDir(), fmt.Sprintf("tribune-dev-%016x", rand.Uint64()))
		defer func() {
			// Call errors.Join only if the removal fails: finish does not recognize a wrapped status error.
			if removeErr := os.RemoveAll(settings.DataDir); removeErr != nil {
				err = errors.Join(err, removeErr)
			}
		}()
	}
	out := &gatedWriter{out: c.Stdout}
	defer out.open()
	slowStart := time.AfterFunc(maxLogDelay, out.open)
	defer slowStart.Stop()
	log, closeLog, err := c.openLog(settings, out)
	if err != nil {
		return fmt.Errorf("log_file: %w", err)
	}
	defer closeLog()
	defer func() {
		// The caller prints the error too, but only to standard error.
		if _, silent := err.(status); err != nil && !silent {
			log.Error("the agent stops because of an error", "error", err)
		}
	}()
	for _, w := range settings.Warnings {
		log.Warn(w)
	}
	ctx, signal := c.Signals(context.Background())
	var hangups <-chan struct{} // stays nil if there is no source of SIGHUP
	if c.Hangups != nil {
		hangups = c.Hangups() // before the agent starts, since an uncaught SIGHUP ends the process
	}
	product, _ := c.versionLines()
	brand, _, _ := strings.Cut(product, " ")
	fmt.Fprintf(c.Stdout, "==> Starting %s agent...\n", brand)
	a, err := agent.New(ctx, settings, log)
	if err != nil {
		if ctx.Err() != nil {
			return status(1) // stopped before it had started
		}
		return err
	}
	s := a.Config()
	if s.PIDFile != "" {
		removePID, err := c.writePID(s.PIDFile)
		if err != nil {
			return errors.Join(fmt.Errorf("pid_file: %w", err), a.Close())
		}
		defer func() {
			if err := removePID(); err != nil {
				log.Warn("could not remove the pid_file", "error", err)
			}
		}()
	}
	c.printBanner(a, s)
	out.open()
	if c.Alone {
		if err := a.Metrics().CollectProcess(c.metricsSinks(s.Telemetry, log)); err != nil {
			return errors.Join(err, a.Close())
		}
		defer a.Metrics().Close()
	}
	log.Info("Consul agent running!") // test libraries wait for this line
	return c.supervise(ctx, a, c.notifier(log), signal, hangups)
}

// openLog opens the agent's log, which goes to out and, if configured, to a file and to syslog.
// If syslog is not available, it adds a warning to s. With log_json, it discards all other writes to c.Stdout.
func (c agentCall) openLog(s *config.Config, out io.Writer) (log *slog.Logger, closeLog func(), err error) {
	closeLog = func() {}
	if s.LogFile.Name != "" {
		file, err := openLogFile(s.LogFile, c.name()+".log", out)
		if err != nil {
			return nil, nil, err
		}
		out = file
		closeLog = func() { _ = file.Close() } // there is nowhere to report the error
	}
	if s.Syslog.Enabled {
		syslog := &sysLog{console: out, sockets: syslogSockets(), facility: s.Syslog.FacilityNumber(), tag: c.name()}
		if err := syslog.connect(); err != nil {
			s.Warnings = append(s.Warnings, fmt.Sprintf("enable_syslog: syslog is not available: %v; the agent keeps trying", err))
		}
		out = syslog
	}
	if s.LogJSON {
		c.Stdout = io.Discard // a program that reads JSON cannot read other lines
		return slog.New(logging.JSON(out, logging.Trace)), closeLog, nil
	}
	return slog.New(logging.Handler(out, logging.Trace)), closeLog, nil
}

// metricsSinks returns the configured sinks for metrics.
func (c agentCall) metricsSinks(t config.Telemetry, log *slog.Logger) metrics.Push {
	p := metrics.Push{Statsd: t.Statsd, Statsite: t.Statsite, DogStatsd: t.DogStatsd, Tags: t.Tags, Logger: log}
	if !t.NoHostName {
		p.HostName, _ = os.Hostname() // on error, metrics are sent without a host name
	}
	return p
}

// gaugeInterval is the interval at which gauges are pushed to statsd and similar sinks.
const gaugeInterval = 10 * time.Second

// reportMetrics pushes the gauges every gaugeInterval, and prints all metrics to stderr on SIGUSR1.
func (c agentCall) reportMetrics(ctx context.Context, a *agent.Agent) {
	var dumps <-chan struct{} // stays nil if there is no source of SIGUSR1
	if c.MetricsDumps != nil {
		dumps = c.MetricsDumps()
	}
	tick := time.NewTicker(gaugeInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			a.Metrics().PushGauges()
		case <-dumps:
			_ = a.Metrics().Dump(c.Stderr) // there is nowhere to report the error
		}
	}
}

// printBanner prints the agent's settings, in Consul's format.
func (c agentCall) printBanner(a *agent.Agent, s config.Config) {
	first, second := c.versionLines()
	_, version, _ := strings.Cut(first, " v")
	https := ""
	if s.ServesHTTPS() {
		https = fmt.Sprintf("HTTPS: %d, ", s.Ports.HTTPS)
	}
	segment := ""
	if s.Server {
		segment = "<all>"
	}
	for _, line := range []struct{ name, text string }{
		{"Version", fmt.Sprintf("'%s' (%s)", version, second)},
		{"Node ID", fmt.Sprintf("'%s'", s.NodeID)},
		{"Node name", fmt.Sprintf("'%s'", s.NodeName)},
		{"Datacenter", fmt.Sprintf("'%s' (Segment: '%s')", s.Datacenter, segment)},
		{"Server", fmt.Sprintf("%t (Bootstrap: %t)", s.Server, s.Bootstrap || s.BootstrapExpect == 1)},
		{"Client Addr", fmt.Sprintf("[%s] (HTTP: %d, %sDNS: %d)", s.ClientAddr, s.Ports.HTTP, https, s.Ports.DNS)},
		{"Cluster Addr", fmt.Sprintf("%s (Server: %d, LAN: %d, WAN: %d)", a.Advertise(), s.Ports.Server, s.Ports.SerfLAN,
			s.WAN.Port)},
	} {
		fmt.Fprintf(c.Stdout, "%22s: %s\n", line.name, line.text)
	}
	fmt.Fprintln(c.Stdout, "\n==> Log data will now stream in as it occurs:")
}

// writePID writes the ID of this process to a file that all users may read. It writes in place, since
// the file may already exist in a directory in which the agent cannot create files.
func (c *call) writePID(name string) (remove func() error, err error) {
	out, err := c.resolveOutput(name)
	if err != nil {
		return nil, err
	}
	var f io.WriteCloser
	if out.IsStream {
		f, err = out.openStream()
		remove = func() error { return nil }
	} else {
		f, err = out.Open(os.O_TRUNC, 0o644)
		remove = func() error { return os.Remove(out.Path) }
	}
	if err != nil {
		return nil, err
	}
	_, err = fmt.Fprintln(f, os.Getpid())
	return remove, errors.Join(err, f.Close())
}

// maxLogDelay is how long the log waits for the banner. An agent that takes longer to start may be waiting for
// something, such as disk space, and its log says for what.
const maxLogDelay = 3 * time.Second

// gatedWriter buffers all writes until it is opened, so that the startup log appears after the
// banner with the agent's settings.
type gatedWriter struct {
	mu       sync.Mutex
	out      io.Writer
	isOpen   bool
	buffered bytes.Buffer
}

// Write implements io.Writer.
func (g *gatedWriter) Write(b []byte) (int, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.isOpen {
		return g.out.Write(b)
	}
	return g.buffered.Write(b)
}

// open writes the buffered text, and lets further writes through.
func (g *gatedWriter) open() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.isOpen = true
	_, _ = g.buffered.WriteTo(g.out) // there is nowhere to report the error
}

// supervise runs the agent until a termination signal arrives or the agent stops on its own. After a signal, the
// agent first leaves its cluster if the settings require it. The exit status is 1 after an error or a signal without
// a leave, else 0.
func (c agentCall) supervise(ctx context.Context, a *agent.Agent, systemd notifier, signal func() Signal,
	hangups <-chan struct{}) error {
	runCtx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() { systemd.notifyStart(runCtx, a) })
	wg.Go(func() { c.reportMetrics(runCtx, a) })
	wg.Go(func() { c.reloadOn(runCtx, hangups, a, systemd) })
	err := a.Wait(ctx)
	cancel()
	wg.Wait() // so that no other message to systemd follows STOPPING=1
	systemd.stopping()
	received := signal()
	leave := a.Config().Leave
	leaves := received == Interrupt && !leave.SkipOnInterrupt || received == Terminate && leave.OnTerminate
	if leaves {
		fmt.Fprintln(c.Stdout, "==> Gracefully leaving the cluster...")
		err = errors.Join(err, a.Leave(context.WithoutCancel(ctx)))
	}
	if err = errors.Join(err, a.Close()); err != nil {
		return err
	}
	fmt.Fprintln(c.Stdout, "==> Stopped.")
	if received != None && !leaves {
		return status(1)
	}
	return nil
}

// reloadOn reloads the agent's configuration for each SIGHUP on hangups. An invalid configuration
// changes nothing.
func (c agentCall) reloadOn(ctx context.Context, hangups <-chan struct{}, a *agent.Agent, systemd notifier) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-hangups:
		}
		fmt.Fprintln(c.Stdout, "==> Reloading configuration...")
		systemd.reloading()
		_ = a.Reload() // the agent logs the error
		select {
		case <-a.Joined():
			systemd.ready()
		default: // not joined yet: notifyStart will send READY=1
		}
	}
}
