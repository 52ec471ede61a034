package steps

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"tribune/scenarios/model/mismatch"
	"tribune/scenarios/spec"
	"tribune/sim"
	"tribune/sim/simnet"
	"tribune/sim/trace"
)

// The values of Step.Do.
const (
	Reload      = "reload"
	Restart     = "restart"
	Kill        = "kill"
	Power       = "power"
	Upgrade     = "upgrade"
	Compact     = "compact"
	Transfer    = "transfer"
	Jump        = "jump"
	RotateKey   = "rotate-key"
	RotateToken = "rotate-token"
	DNSToken    = "dns-token"
	Stop        = "stop"
	Start       = "start"
	Cut         = "cut"
	BlockRPC    = "block-rpc"
	FillDisk    = "fill-disk"
	Heal        = "heal"
)

const (
	// Downtime is how long a restarting agent is down: too short for gossip to declare it dead.
	Downtime = 200 * time.Millisecond

	snapshotInterval = time.Second
	stopTimeout      = 10 * time.Second
	suspicionTime    = 12 * time.Second // after a cut, in which gossip may still declare a member dead
	readyLimit       = 3 * time.Minute  // members that have declared each other dead reconnect at random
)

// An act is something that an operator does.
type act struct {
	do    func(*Driver, spec.Step) error
	takes []string // further keys of its step
}

func acts() map[string]act {
	at, withFile := []string{"at"}, []string{"at", "file", "body"}
	return map[string]act{
		Reload:      {each((*Driver).reload), append(withFile, "status", "want")},
		Restart:     {restart(func(n *sim.Node) error { return n.Stop(stopTimeout) }), withFile},
		Kill:        {restart(func(n *sim.Node) error { n.Kill(); return nil }), withFile},
		Power:       {restart(func(n *sim.Node) error { n.Crash(); return nil }), withFile},
		Upgrade:     {each((*Driver).upgrade), at},
		Compact:     {(*Driver).compact, nil},
		Transfer:    {(*Driver).transfer, nil},
		Jump:        {each((*Driver).jump), append(at, "by")},
		RotateKey:   {(*Driver).rotateKey, []string{"interrupt"}},
		RotateToken: {each((*Driver).rotateToken), append(at, "interrupt")},
		DNSToken:    {each((*Driver).setDNSToken), append(at, "body", "interrupt")},
		Stop:        {eachVictim((*Driver).stop), at},
		Start:       {(*Driver).start, at},
		Cut:         {eachVictim((*Driver).cut), at},
		BlockRPC:    {eachVictim((*Driver).blockRPC), at},
		FillDisk:    {each((*Driver).fillDisk), at},
		Heal:        {(*Driver).heal, nil},
	}
}

// each returns an act that calls do for each of its targets.
func each(do func(*Driver, spec.Step) error) func(*Driver, spec.Step) error {
	return func(d *Driver, s spec.Step) (err error) {
		for _, s.At = range d.Targets(s.At) {
			err = cmp.Or(err, do(d, s))
		}
		return err
	}
}

// eachVictim returns an act that takes each of its targets away.
func eachVictim(do func(d *Driver, agent string)) func(*Driver, spec.Step) error {
	return func(d *Driver, s spec.Step) error {
		victims, err := d.victims(s)
		for _, name := range victims {
			do(d, name)
		}
		return err
	}
}

// procedure takes the requests of an act. Between any two, it kills and restarts the target of Step.Interrupt.
func (d *Driver) procedure(s spec.Step, requests ...spec.Step) error {
	for i, request := range requests {
		if i > 0 && s.Interrupt != "" {
			if err := d.Interrupt(spec.Step{Do: Kill, At: s.Interrupt}); err != nil {
				return mismatch.In(err, "in the restart after %s", requests[i-1].HTTP)
			}
		}
		if err := d.Request(request); err != nil {
			return err
		}
	}
	return nil
}

// Request takes the requests that a larger step consists of, up to the first failure. Its error names that request.
func (d *Driver) Request(all ...spec.Step) error {
	for _, s := range all {
		if err := d.Take(s); err != nil {
			return mismatch.In(err, "%s at %s", s.HTTP, d.Resolve(s.At))
		}
	}
	return nil
}

// reload takes back a file that the agent must refuse, so that it can start again.
func (d *Driver) reload(s spec.Step) (err error) {
	if !d.AllUpgraded([]string{s.At}) {
		return mismatch.Got("%s runs the earlier release, which reads its files only at a start", s.At).
			Want("do: upgrade first")
	}
	if s.Status > http.StatusOK {
		defer d.setFile(s.At, s.File, d.File(s.At, s.File))
	}
	d.setFile(s.At, s.File, s.Body)
	d.World.Node(s.At).Do(func() { err = d.writeFiles(s.At) })
	return cmp.Or(err, d.Take(spec.Step{HTTP: "PUT /v1/agent/reload", At: s.At, Status: s.Status, Want: s.Want}))
}

func restart(end func(*sim.Node) error) func(*Driver, spec.Step) error {
	return func(d *Driver, s spec.Step) error {
		d.CloseConns()
		targets, err := d.victims(s)
		if err != nil {
			return err
		}
		for _, name := range targets {
			d.Down(name, func() { err = errors.Join(err, end(d.World.Node(name))) })
			d.setFile(name, s.File, s.Body)
		}
		time.Sleep(Downtime)
		d.Started = d.World.Now()
		for _, name := range targets {
			d.Up(name)
		}
		time.Sleep(Downtime)
		for _, name := range targets {
			if n := d.World.Node(name); !n.Running() {
				return mismatch.Got("%s does not start (%v)", name, n.Err()).Want("it to run")
			}
		}
		return cmp.Or(err, d.AwaitReady())
	}
}

func (d *Driver) upgrade(s spec.Step) error {
	d.Install(s.At, true)
	s.Do = Restart
	if err := d.Take(s); err != nil {
		return err
	}
	if !d.Whole() || !d.AllUpgraded(d.Plan.ServerNames()) {
		return nil
	}
	return d.Eventually(readyLimit, d.checkClusterID)
}

// checkClusterID checks the last effect of an upgrade of all servers: each upgraded agent announces the cluster's ID,
// and all agents know that.
func (d *Driver) checkClusterID() error {
	for _, name := range d.Plan.MemberNames() {
		a := d.Process(name)
		if a == nil {
			return mismatch.Got("%s is not running", name).Want("all agents running after an upgrade")
		}
		for _, member := range a.Members() {
			if d.Agent(member.Name) != nil && member.Tags["cid"] == "" {
				return mismatch.Got("%s lists %s without a cluster ID", name, member.Name).Want("one within %v", readyLimit)
			}
		}
	}
	return nil
}

// Reachable reports whether an agent is neither stopped nor cut off.
func (d *Driver) Reachable(agent string) bool { return d.runs(agent) && d.cuts[agent] == nil }

// Whole reports whether all agents are reachable.
func (d *Driver) Whole() bool { return len(d.stopped)+len(d.cuts) == 0 }

// AwaitReady waits until all agents see each other and reach a leader, unless one is stopped or cut off.
func (d *Driver) AwaitReady() error {
	if !d.Whole() {
		return nil
	}
	return d.Eventually(readyLimit, func() error {
		for _, name := range d.Names() {
			s := spec.Step{HTTP: "GET /v1/health/node/" + name + "?consistent&filter=CheckID==serfHealth", At: name,
				Want: `[{"Status": "passing"}]`}
			if err := d.Request(s, spec.Step{HTTP: "GET /v1/session/node/none?dc=dc1", At: name}); err != nil {
				return err
			}
		}
		if ok, reason := d.Monitor.Members(); !ok {
			return mismatch.Got("%s", reason).Want("all members alive within %v", readyLimit)
		}
		return nil
	})
}

// compact makes all servers take a snapshot and drop their logs, so that a restart depends on the snapshot.
func (d *Driver) compact(spec.Step) error {
	s := spec.Step{Do: Reload, At: Servers, File: "~compact.hcl", Body: "raft_snapshot_threshold = 1\nraft_trailing_logs = 10"}
	err := d.Take(s)
	time.Sleep(2*snapshotInterval + Downtime) // raft checks its threshold after one to two intervals
	s.Body = ""
	return cmp.Or(err, d.Take(s))
}

func (d *Driver) transfer(spec.Step) error {
	former := d.Leader()
	err := cmp.Or(d.Request(spec.Step{HTTP: "POST /v1/operator/raft/transfer-leader"}), d.AwaitReady())
	if err == nil && d.Leader() == former {
		return mismatch.Got("%s is still the leader", former).Want("another one")
	}
	return err
}

func (d *Driver) jump(s spec.Step) error {
	d.World.Node(s.At).Jump(s.By.Duration)
	return nil
}

func (d *Driver) rotateKey(s spec.Step) error {
	d.serial++
	old := d.key
	d.key = gossipKey(d.serial)
	keyring := func(method, key string) spec.Step { // gossip may miss an agent; an operator then tries again
		return spec.Step{HTTP: method + " /v1/operator/keyring", Body: fmt.Sprintf(`{"Key": %q}`, key),
			Within: spec.Duration{Duration: readyLimit}}
	}
	list := keyring("GET", "")
	list.HTTP, list.Body = list.HTTP+"?local-only=true&relay-factor=1", ""
	list.Want = fmt.Sprintf(`[{"Keys": {%q: null, %q: %d}}]`, old, d.key, len(d.Plan.MemberNames()))
	return d.procedure(s, keyring("POST", d.key), keyring("PUT", d.key), keyring("DELETE", old), list)
}

// rotateToken gives an agent a new token with just the identity of its node.
func (d *Driver) rotateToken(s spec.Step) error {
	return d.setToken(s, "agent", fmt.Sprintf(`"NodeIdentities": [{"NodeName": %q, "Datacenter": %q}]`, s.At,
		spec.DatacenterName(spec.DatacenterOf(s.At))))
}

func (d *Driver) setDNSToken(s spec.Step) error {
	name := fmt.Sprint("dns-", d.serial)
	return cmp.Or(d.Request(spec.Step{HTTP: "PUT /v1/acl/policy", Body: fmt.Sprintf(`{"Name": %q, "Rules": %q}`, name, s.Body)}),
		d.setToken(s, "dns", fmt.Sprintf(`"Policies": [{"Name": %q}]`, name)))
}

// setToken creates a token, makes it one of an agent's own, and deletes its predecessor.
func (d *Driver) setToken(s spec.Step, kind, grants string) error {
	agent := s.At
	d.serial++
	const id = "%s-0000-4000-8000-%012d"
	accessor, secret := fmt.Sprintf(id, "acce5502", d.serial), fmt.Sprintf(id, "5ec2e701", d.serial)
	all := []spec.Step{
		{HTTP: "PUT /v1/acl/token", Body: fmt.Sprintf(`{"AccessorID": %q, "SecretID": %q, %s}`, accessor, secret, grants)},
		{HTTP: "PUT /v1/agent/token/" + kind, At: agent, Body: fmt.Sprintf(`{"Token": %q}`, secret)},
	}
	if old := d.tokens[agent+kind]; old != "" {
		all = append(all, spec.Step{HTTP: "DELETE /v1/acl/token/" + old})
	}
	d.tokens[agent+kind] = accessor
	return d.procedure(s, all...)
}

func (d *Driver) stop(agent string) {
	d.CloseConns()
	if !d.runs(agent) {
		return
	}
	d.stopped[agent] = Follower
	if agent == d.Leader() {
		d.stopped[agent] = Leader
	}
	d.Down(agent, d.World.Node(agent).Kill)
}

func (d *Driver) start(s spec.Step) error {
	for _, name := range d.toStart(s.At) {
		if !d.runs(name) {
			delete(d.stopped, name)
			d.Up(name)
			time.Sleep(Downtime)
		}
	}
	return nil
}

// cut cuts the links of an agent to all others.
func (d *Driver) cut(agent string) {
	d.World.Recordf(trace.Fault, "", "", "%s is cut off", agent)
	d.block(agent, simnet.Between([]string{agent}, d.Names()))
}

// blockRPC drops the packets to an agent's server port, as a firewall does. Its gossip still works.
func (d *Driver) blockRPC(agent string) {
	d.World.Recordf(trace.Fault, "", "", "the server port of %s is blocked", agent)
	d.block(agent, func(p *simnet.Packet) bool { return p.To == agent && p.ToPort == ServerPort })
}

// block drops packets until the cuts end, in place of an agent's earlier cut. The agent counts as cut off.
func (d *Driver) block(agent string, packets simnet.Match) {
	if heal := d.cuts[agent]; heal != nil {
		heal()
	}
	d.cuts[agent] = d.World.Net().Add(simnet.Block("cut "+agent, packets))
}

// fillDisk leaves no free space on an agent's disk.
func (d *Driver) fillDisk(s spec.Step) error {
	d.World.Recordf(trace.Fault, "", "", "the disk of %s is full", s.At)
	disk := d.World.Node(s.At).Disk()
	d.diskLimits = append(d.diskLimits, disk.Limit(disk.Used()+1))
	return nil
}

// heal ends all cuts, and frees all disks.
func (d *Driver) heal(spec.Step) error {
	for _, lift := range d.diskLimits {
		lift()
	}
	d.diskLimits = nil
	return d.endCuts()
}

func (d *Driver) endCuts() error {
	for _, name := range d.Names() {
		if heal := d.cuts[name]; heal != nil {
			heal()
		}
	}
	clear(d.cuts)
	return d.AwaitReady()
}

// WithCut calls take under the fault that Step.Cut names, and then waits until the cluster has recovered.
func (d *Driver) WithCut(s spec.Step, take func() error) error {
	switch s.Cut {
	case "":
		return take()
	case Lost:
		agent := d.Resolve(s.At)
		servers := slices.DeleteFunc(slices.Clone(d.Plan.ServerNames()), func(name string) bool { return name == agent })
		return d.withLostResponse(servers, simnet.OneWay(servers, []string{agent}), take)
	case LostAtLeader:
		// The leader replicates over connections that it has opened, so it still commits the request.
		leader := d.Resolve(Leader)
		responses := func(p *simnet.Packet) bool { return p.From == leader && p.FromPort == ServerPort }
		return d.withLostResponse([]string{leader}, responses, take)
	}
	start := d.World.Now()
	d.cut(d.Resolve(s.Cut))
	err := take()
	suspected := d.World.Now()-start > 2*Downtime
	if err = cmp.Or(err, d.endCuts()); err != nil || !suspected {
		return err
	}
	time.Sleep(suspicionTime)
	return d.AwaitReady()
}

// withLostResponse calls take while some packets of the given servers are lost.
func (d *Driver) withLostResponse(servers []string, lost simnet.Match, take func() error) error {
	heal := d.World.Net().Add(simnet.Block("lost response", lost))
	d.World.After(Downtime, func() {
		heal()
		for _, name := range servers {
			d.World.Net().ResetConns(name) // or TCP would send the response again
		}
	})
	err := take()
	time.Sleep(2 * Downtime)
	d.CloseConns()
	return cmp.Or(err, d.AwaitReady())
}
