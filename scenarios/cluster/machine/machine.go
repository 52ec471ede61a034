// Package machine simulates the machines of the client agents. Each agent has two services, with the IDs web and job,
// which fail and recover at random or, in a site, by faults. The package tracks their true state: the checks of a run
// compare the responses of agents and servers with it.
//
//   - machine.go: the machines and their services.
//   - detection.go: the longest times until the cluster detects a change.
package machine

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"time"

	"tribune/impl/api"
	"tribune/impl/config"
	"tribune/impl/host"
	"tribune/scenarios/cluster"
	"tribune/sim"
	"tribune/sim/trace"
)

// The IDs of each client agent's services.
const (
	Web = "web" // its health check is a request to a web server on another machine
	Job = "job" // its health check is a script
)

// groupSize is the maximum number of client agents that share the names of their services. A response about a
// service has an entry for each instance, so one service on all agents would have quadratic cost.
const groupSize = 12

// Machine is the machine of a client agent, with the true state of its services.
type Machine struct {
	Agent   string
	Group   int // agents of one group share the names of their services
	Address string
	WebUp   bool
	JobUp   bool
	Changed map[string]time.Duration // by service ID: when it last went up or down; see also restartGrace
	Stopped time.Duration            // when the agent's process ended; 0 while it runs
	// Configure, if not nil, completes the configuration of each process of the agent.
	Configure func(*config.Config)
	// Commands simulate further programs on the machine, by name. Any other name runs the check of the service Job.
	Commands map[string]func(context.Context, host.Command) (int, error)

	web        *sim.Node // the machine of the web server
	webAddress string
	faults     int // the number of those that keep the services down
}

// Set holds the machines of all client agents.
type Set struct {
	ByAgent map[string]*Machine
	Groups  [][]*Machine
	Calm    bool // the fault phase has ended, so services no longer fail and recover at random

	cluster *cluster.Cluster
}

// New returns a set without machines.
func New(c *cluster.Cluster) *Set { return &Set{cluster: c, ByAgent: map[string]*Machine{}} }

// Add adds the machine of the client agent with this index, and its web server.
func (s *Set) Add(i int) {
	name := s.cluster.Plan.AgentNames()[i]
	m := &Machine{
		Agent:   name,
		Group:   i / groupSize,
		Address: cluster.Address(5, i+1)[0].String(),
		WebUp:   true,
		JobUp:   true,
		Changed: map[string]time.Duration{},
	}
	s.ByAgent[name] = m
	if i%groupSize == 0 {
		s.Groups = append(s.Groups, nil)
	}
	s.Groups[m.Group] = append(s.Groups[m.Group], m)
	s.cluster.AddAgent(i, m.script, s.configure(m))
	addrs := cluster.Address(6, i+1)
	m.webAddress = addrs[0].String()
	m.web = s.cluster.World.AddNode(sim.NodeConfig{Name: fmt.Sprint("web", i+1), Addrs: addrs})
}

// ServiceName returns the name of a service on the agents of a group, such as web for the first and web-2 for the
// second. Its ID is the same in all groups.
func ServiceName(id string, group int) string {
	if group == 0 {
		return id
	}
	return fmt.Sprintf("%s-%d", id, group+1)
}

// ServiceNames returns the names of the services of all groups.
func (s *Set) ServiceNames() (names []string) {
	for group := range s.Groups {
		names = append(names, ServiceName(Web, group), ServiceName(Job, group))
	}
	return names
}

// configure returns a function that configures the client agent on a machine.
func (s *Set) configure(m *Machine) func(*config.Config) {
	return func(c *config.Config) {
		c.Probing.LocalScripts = true
		if s.cluster.Plan.Scenario.Config == nil {
			c.Probing.OutputInterval = outputInterval
		}
		c.DNS.MaxStale = cmp.Or(s.cluster.Plan.Scenario.Workload.MaxStale.Duration, c.DNS.MaxStale)
		web := s.newCheck(m)
		web.HTTP = fmt.Sprintf("http://%s:80/", m.webAddress)
		job := s.newCheck(m)
		job.ScriptArgs = []string{"check-job"}
		c.Services = append(c.Services, []api.ServiceDefinition{
			{ID: Web, Name: ServiceName(Web, m.Group), Port: 80, Tags: []string{m.Agent}, Check: web},
			{ID: Job, Name: ServiceName(Job, m.Group), Check: job},
		}...)
		if m.Configure != nil {
			m.Configure(c)
		}
	}
}

// newCheck returns what the checks of both services have in common, for a new process of a machine's agent.
func (s *Set) newCheck(m *Machine) *api.CheckDefinition {
	scenario := &s.cluster.Plan.Scenario
	check := &api.CheckDefinition{Interval: scenario.ApplicationsOrDefaults().CheckInterval.Duration, Timeout: checkTimeout}
	if scenario.IsSite() && s.cluster.World.Node(m.Agent).Starts() == 1 {
		check.Status = api.HealthPassing // as on a site that has been running for longer than the interval
	}
	return check
}

// serve is the program of the web server.
func (m *Machine) serve(ctx context.Context, h host.Host, _ *slog.Logger) error {
	l, err := h.Network().Listen(ctx, "tcp", ":80")
	if err != nil {
		return err
	}
	server := http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "fine")
	})}
	stop := context.AfterFunc(ctx, func() { _ = server.Close() })
	defer stop()
	_ = server.Serve(l) // ends with the context
	return nil
}

// script simulates one of the Commands or the check script of the service Job, and returns its exit code.
func (m *Machine) script(ctx context.Context, c host.Command) (int, error) {
	if run := m.Commands[c.Args[0]]; run != nil {
		return run(ctx, c)
	}
	select {
	case <-ctx.Done():
		return 0, ctx.Err()
	case <-time.After(50 * time.Millisecond):
	}
	if m.JobUp {
		return 0, nil
	}
	_, err := io.WriteString(c.Stdout, "the job does not run\n")
	return 2, err
}

// Start starts the web server and the agent of a machine. Outside a site it also starts the goroutine that stops and
// starts the services.
func (s *Set) Start(m *Machine) {
	m.web.Start(m.serve)
	s.cluster.Boot(m.Agent)
	if !s.cluster.Plan.Scenario.IsSite() {
		s.cluster.World.Go(func() { s.toggleServices(m) })
	}
}

// Stop implements cluster.Services.
func (s *Set) Stop(machine string) (end func()) {
	m := s.ByAgent[machine]
	if m == nil { // a server of a zone
		return func() {}
	}
	addFaults := func(n int) {
		m.faults += n
		if up := m.faults == 0; up != m.WebUp {
			s.setUp(m, Web, up)
			s.setUp(m, Job, up)
		}
	}
	addFaults(1)
	return func() { addFaults(-1) }
}

// toggleServices stops or starts one of a machine's services every 5 to 30 seconds, until the faults end.
func (s *Set) toggleServices(m *Machine) {
	rng := s.cluster.World.Stream("site " + m.Agent)
	for {
		time.Sleep(time.Duration((5 + 25*rng.Float64()) * float64(time.Second)))
		if s.Calm || s.cluster.Closed() {
			return
		}
		service := Web
		if rng.IntN(2) == 0 {
			service = Job
		}
		s.setUp(m, service, !m.Up(service))
	}
}

// setUp starts or stops a service, and records the time. It keeps a later time that Restarted has set (see restartGrace).
func (s *Set) setUp(m *Machine, service string, up bool) {
	switch {
	case service == Job:
		m.JobUp = up
	case up:
		m.WebUp = true
		m.web.Start(m.serve)
	default:
		m.WebUp = false
		m.web.Kill()
	}
	m.Changed[service] = max(m.Changed[service], s.cluster.World.Now())
	s.cluster.World.Recordf(trace.Op, m.Agent, "", "%s is up: %t", service, m.Up(service))
}

// JobsUp starts the service Job on all machines. If sessions depend on health checks, a client can hold a lock only
// while that service is up on its machine.
func (s *Set) JobsUp() {
	for _, name := range s.cluster.Plan.AgentNames() {
		if m := s.ByAgent[name]; !m.JobUp {
			s.setUp(m, Job, true)
		}
	}
}

// Up reports whether a service is up.
func (m *Machine) Up(service string) bool {
	if service == Web {
		return m.WebUp
	}
	return m.JobUp
}

// Healthy reports whether the agent is running and the service Job has been up for longer than minUptime.
// The uptime excludes the time before the agent's latest start, and the restartGrace after it.
func (m *Machine) Healthy(now, minUptime time.Duration) bool {
	return m.Stopped == 0 && m.JobUp && now-m.Changed[Job] > minUptime
}

// restartGrace is the time that a starting agent gets to find the servers and sync its services. Restarted sets
// Machine.Changed this far into the future.
const restartGrace = 10 * time.Second

// Restarted records that the process of an agent has started or ended.
func (s *Set) Restarted(agent string, running bool) {
	m, now := s.ByAgent[agent], s.cluster.World.Now()
	switch {
	case m == nil:
	case running:
		m.Stopped = 0
		m.Address = s.cluster.AddressOf(agent)
		m.Changed[Web] = now + restartGrace
		m.Changed[Job] = now + restartGrace
	case m.Stopped == 0:
		m.Stopped = now
	}
}

// Addresses returns the sorted addresses of a group's machines on which the agent runs and a service is up.
func (s *Set) Addresses(service string, group int) []string {
	up := []string{}
	for _, m := range s.Groups[group] {
		if m.Stopped == 0 && m.Up(service) {
			up = append(up, m.Address)
		}
	}
	slices.Sort(up)
	return up
}
