package deployments

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"time"

	"tribune/impl/host"
	"tribune/sim"
	"tribune/sim/simdisk"
)

// settings are the part of a configuration file that differs between machines.
type settings struct {
	Server    bool     `json:"server"`
	Bootstrap bool     `json:"bootstrap,omitempty"`
	Expect    int      `json:"bootstrap_expect,omitempty"`
	RetryJoin []string `json:"retry_join,omitempty"`
	Rejoin    bool     `json:"rejoin_after_leave,omitempty"`

	dev bool // the flag -dev takes the place of a data directory
}

const commonSettings = `
client_addr = "0.0.0.0"
log_level   = "info"
services    = [{name = "web"}]
`

// A machine runs one agent.
type machine struct {
	site     *site
	name     string
	node     *sim.Node
	settings settings
	backup   *sim.Node // holds an earlier copy of its disk; nil if there is none of its present data

	busy     bool          // an event works on it
	wanted   bool          // the operator has started its agent, and not stopped it
	started  time.Duration // when
	stopped  time.Duration // when the operator last ended it
	leftAt   time.Duration // when it last left
	joined   []string      // the address of the operator's last join here
	lastLine string        // of its output
	refused  bool          // its process has logged a mismatch

	silentUntil time.Duration // the end of its last pause or cut
	cutUntil    time.Duration // the end of its last cut

	// What the observer knows. An empty disk resets it.
	heard                 beat          // the last result of its blocking query
	firstHeard, lastHeard time.Duration // when its process first got a beat, and when any last did
	past                  []*cluster    // the clusters that have served it
	log                   *cluster      // the cluster whose raft log it has, if any
	callers               *cluster      // the cluster that had it as a voter at this address when it lost its disk
	keys                  []string      // that this log must have
	recovery              *recovery     // its peers.json, until it leads or is served
	left                  bool          // it has left since it was last served
	readdressedAt         time.Duration // 0: it has its first address
	sawRecovery           bool          // it has run undisturbed while its cluster was recovered
	moving                bool          // it has a new retry_join, whose cluster has not served it yet
}

// add sets up a machine, but does not start it.
func (s *site) add(name string, c settings) *machine {
	m := &machine{site: s, name: name, settings: c}
	m.node = s.world.AddNode(sim.NodeConfig{Name: name, Addrs: []netip.Addr{s.unusedAddress()}})
	s.machines = append(s.machines, m)
	go s.watch(m)
	if c.Server {
		go s.writeBeats(m)
	}
	return m
}

func (m *machine) address() string { return m.node.Addrs()[0].String() }

// wasJustCutOff reports whether a machine is cut off, or may not have reconnected yet.
func (m *machine) wasJustCutOff() bool {
	return m.cutUntil > 0 && m.site.world.Now() < m.cutUntil+aWhile
}

func (m *machine) provide(file string, content []byte) {
	must(simdisk.ViewOf(m.node.Disk()).ProvideFile(file, content))
}

func (m *machine) provideJSON(file string, value any) {
	content, err := json.Marshal(value)
	must(err)
	m.provide(file, content)
}

func (m *machine) start() {
	m.site.logf("%s starts at %s", m.name, m.address())
	m.site.updateDNS()
	m.provide("/etc/tribune/common.hcl", []byte(commonSettings))
	m.provideJSON("/etc/tribune/agent.json", m.settings)
	storage := "-data-dir=/data"
	if m.settings.dev {
		storage = "-dev"
		m.forget()
	}
	m.wanted = true
	m.started = m.site.world.Now()
	m.refused = false
	m.run("agent", "-config-dir=/etc/tribune", "-bind="+m.address(), storage)
}

// run starts the command tribune.
func (m *machine) run(args ...string) {
	m.node.Start(func(ctx context.Context, _ host.Host, _ *slog.Logger) error {
		if status := tribune(ctx, m, args...); status != 0 {
			return &sim.ExitError{Status: status, Said: m.lastLine}
		}
		return nil
	})
}

// Write receives the output of the machine's process.
func (m *machine) Write(b []byte) (int, error) {
	m.lastLine = strings.TrimSpace(string(b))
	m.refused = m.refused || strings.Contains(m.lastLine, "not to cluster")
	if m.site.logsAgents {
		m.site.logf("    %s: %s", m.name, m.lastLine)
	}
	return len(b), nil
}

// ending records that the operator is about to end the agent.
func (m *machine) ending(how string) {
	m.site.checkRuns(m)
	m.site.logf("%s %s", m.name, how)
	m.wanted = false
	m.stopped = m.site.world.Now()
}

// stop sends SIGTERM, on which a client agent leaves.
func (m *machine) stop() {
	m.ending("is stopped")
	_ = m.node.Stop(time.Minute) // a server exits with status 1
	m.node.Kill()
	if !m.settings.Server {
		m.hasLeft()
	}
}

func (m *machine) kill() {
	m.ending("is killed")
	m.node.Kill()
}

func (m *machine) losePower() {
	m.ending("loses power")
	m.node.Crash()
}

// leave runs tribune leave, and reports whether the agent has accepted that.
func (m *machine) leave() bool {
	m.ending("leaves")
	if !m.site.request(m, "PUT", "/v1/agent/leave", "", time.Minute).ok() && m.node.Running() {
		m.wanted = true
		return false
	}
	m.node.Wait()
	m.hasLeft()
	return true
}

func (m *machine) hasLeft() {
	m.left = true
	m.callers = nil
	m.leftAt = m.site.world.Now()
	m.sawRecovery = m.sawRecovery && len(m.settings.RetryJoin) > 0
	m.joined = nil
}

func (m *machine) wipe() {
	m.site.logf("%s gets an empty disk", m.name)
	m.node.Wipe()
	own := m.log
	m.forget()
	if own != nil && slices.Contains(own.voters, m) && !m.left {
		m.callers = own
	}
}

func (m *machine) removeRaftData() {
	m.site.logf("%s loses the directory raft", m.name)
	must(m.node.Disk().RemoveAll("/data/raft"))
	_ = m.node.Disk().SyncDir("/data") // with -dev there is none
	m.forget()
}

// forget records that a machine has lost its data.
func (m *machine) forget() {
	m.backup = nil
	m.joined = nil
	m.heard = beat{}
	m.past = nil
	m.log = nil
	m.callers = nil
	m.keys = nil
	m.sawRecovery = false
	m.recovery = nil
}

// readdress gives a stopped machine another address, and returns its former one.
func (m *machine) readdress() netip.Addr {
	m.readdressedAt = m.site.world.Now()
	m.callers = nil
	former := m.node.Addrs()[0]
	m.node.SetAddrs([]netip.Addr{m.site.unusedAddress()})
	return former
}

// must ends the cell's process after an error of the test itself.
func must(err error) {
	if err != nil {
		panic(err)
	}
}
