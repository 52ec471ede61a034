package steps

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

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
		RotateKey:   {(*Driver).rotateKey, nil},
		RotateToken: {each((*Driver).rotateToken), at},
		DNSToken:    {each((*Driver).setDNSToken), append(at, "body")},
		Stop:        {each((*Driver).stop), at},
		Start:       {each((*Driver).start), at},
		Cut:         {each((*Driver).cut), at},
		Heal:        {(*Driver).heal, nil},
	}
}

// Targets returns the agents that a value of Step.At stands for in an act.
func (d *Driver) Targets(at string) []string {
	if at == Servers {
		return slices.Concat(d.Plan.ServerNames(), d.Plan.RemoteServers())
	}
	return []string{d.Resolve(at)}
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

// Request takes the requests that a larger step consists of, up to the first failure. Its error names that request.
func (d *Driver) Request(all ...spec.Step) error {
	for _, s := range all {
		if err := d.Take(s); err != nil {
			return fmt.Errorf("%s at %s: %w", s.HTTP, d.Resolve(s.At), err)
		}
	}
	return nil
}

// reload takes back a file that the agent must refuse, so that it can start again.
func (d *Driver) reload(s spec.Step) (err error) {
	if !d.AllUpgraded([]string{s.At}) {
		return fmt.Errorf("%s runs the earlier release, which reads its files only at a start, want do: upgrade first", s.At)
	}
	if s.Status > http.StatusOK {
		defer d.setFile(s.At, s.File, d.File(s.At, s.File))
	}
	d.setFile(s.At, s.File, s.Body)
	d.World.Node(s.At).Do(func() { err = d.writeFiles(s.At) })
	return cmp.Or(err, d.Take(spec.Step{HTTP: "PUT /v1/agent/reload", At: s.At, Status: s.Status, Want: s.Want}))
}

func restart(end func(*sim.Node) error) func(*Driver, spec.Step) error {
	return func(d *Driver, s spec.Step) (err error) {
		d.CloseConns()
		targets := d.Targets(s.At)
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
				return fmt.Errorf("%s does not start (%v), want it to run", name, n.Err())
			}
		}
		return cmp.Or(err, d.AwaitReady())
	}
}

func (d *Driver) upgrade(s spec.Step) error {
	d.Install(s.At, true)
	s.Do = Restart
	return d.Take(s)
}

// Reachable reports whether an agent is neither stopped nor cut off.
func (d *Driver) Reachable(agent string) bool { return !d.stopped[agent] && d.cuts[agent] == nil }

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
			return fmt.Errorf("%s, want all members alive within %v", reason, readyLimit)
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
		return fmt.Errorf("%s is still the leader, want another one", former)
	}
	return err
}

func (d *Driver) jump(s spec.Step) error {
	d.World.Node(s.At).Jump(s.By.Duration)
	return nil
}

func (d *Driver) rotateKey(spec.Step) error {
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
	return d.Request(keyring("POST", d.key), keyring("PUT", d.key), keyring("DELETE", old), list)
}

// rotateToken gives an agent a new token with just the identity of its node.
func (d *Driver) rotateToken(s spec.Step) error {
	return d.setToken(s.At, "agent", fmt.Sprintf(`"NodeIdentities": [{"NodeName": %q, "Datacenter": %q}]`, s.At,
		spec.DatacenterName(spec.DatacenterOf(s.At))))
}

func (d *Driver) setDNSToken(s spec.Step) error {
	name := fmt.Sprint("dns-", d.serial)
	return cmp.Or(d.Request(spec.Step{HTTP: "PUT /v1/acl/policy", Body: fmt.Sprintf(`{"Name": %q, "Rules": %q}`, name, s.Body)}),
		d.setToken(s.At, "dns", fmt.Sprintf(`"Policies": [{"Name": %q}]`, name)))
}

// setToken creates a token, makes it one of an agent's own, and deletes its predecessor.
func (d *Driver) setToken(agent, kind, grants string) error {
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
	return d.Request(all...)
}

func (d *Driver) stop(s spec.Step) error {
	if d.CloseConns(); !d.stopped[s.At] {
		d.stopped[s.At] = true
		d.Down(s.At, d.World.Node(s.At).Kill)
	}
	return nil
}

func (d *Driver) start(s spec.Step) error {
	if d.stopped[s.At] {
		delete(d.stopped, s.At)
		d.Up(s.At)
		time.Sleep(Downtime)
	}
	return nil
}

// cut cuts the links of an agent to all others.
func (d *Driver) cut(s spec.Step) error {
	if d.cuts[s.At] == nil {
		d.World.Recordf(trace.Fault, "", "", "%s is cut off", s.At)
		d.cuts[s.At] = d.World.Net().Add(simnet.Block("cut "+s.At, simnet.Between([]string{s.At}, d.Names())))
	}
	return nil
}

func (d *Driver) heal(spec.Step) error {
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
		// TCP would send the response again, so its connection must end too.
		heal := d.World.Net().Add(simnet.Block("lost response", simnet.OneWay(d.Plan.ServerNames(), []string{s.At})))
		d.World.After(Downtime, func() {
			heal()
			for _, name := range d.Plan.ServerNames() {
				d.World.Net().ResetConns(name)
			}
		})
		err := take()
		time.Sleep(2 * Downtime)
		d.CloseConns()
		return cmp.Or(err, d.AwaitReady())
	}
	start := d.World.Now()
	err := cmp.Or(d.cut(spec.Step{At: d.Resolve(s.Cut)}), take())
	suspected := d.World.Now()-start > 2*Downtime
	if err = cmp.Or(err, d.heal(s)); err != nil || !suspected {
		return err
	}
	time.Sleep(suspicionTime)
	return d.AwaitReady()
}
