package tour

import (
	"fmt"
	"sync"
	"time"

	"tribune/scenarios/spec"
)

const (
	// prompt is the limit for what the agents do at once. Their fallbacks, such as anti-entropy, gossip's exchange of states
	// and the leader's syncs, have periods of 30 s or more.
	prompt = 5 * time.Second
	// longestBackoff is the longest pause after a failure, of an agent's cache and of its aliases.
	longestBackoff = time.Minute
)

// A visit is a stop or a chore in progress, in one datacenter. After its first failure, its methods send nothing and do
// not wait.
type visit struct {
	*Tour
	dc  *datacenter
	err error
}

// A failure is the error of a visit.
type failure struct {
	at   time.Duration // when it was observed
	text string
}

func (f *failure) Error() string { return f.text }

// fail records a failure at an agent, or at another place such as a datacenter.
func (v *visit) fail(where, format string, args ...any) {
	v.failAt(v.now(), where, fmt.Sprintf(format, args...))
}

// failAt is like fail, for a failure that was observed earlier.
func (v *visit) failAt(at time.Duration, where, text string) {
	if v.err == nil {
		v.err = &failure{at, "at " + where + ", " + text}
	}
}

func (v *visit) now() time.Duration { return v.cluster.World.Now() }

func (v *visit) sleep(d time.Duration) {
	if v.err == nil {
		time.Sleep(d)
	}
}

// stretch adapts a limit for a fast LAN to the scenario's network, disks and clocks.
func (t *Tour) stretch(limit time.Duration) time.Duration {
	const (
		roundTrips      = 20 // or syncs, which one outcome may need in a row
		retransmissions = 10 * time.Second
	)
	s := &t.cluster.Plan.Scenario
	if s.Network != (spec.Network{Model: "lan"}) {
		limit += retransmissions
	}
	limit += roundTrips * (2*s.Network.Latency.Duration + s.Disk.Sync.Duration + s.Disk.Write.Duration + s.Lateness.Duration)
	return s.Latest(limit)
}

// catchUp returns the limit for a standing task to act for the first time in a lap.
func (t *Tour) catchUp() time.Duration {
	if t.after.backoff {
		return longestBackoff + 3*prompt
	}
	return prompt
}

// await waits until check has succeeded once for each agent. want is the expected outcome, as a noun phrase.
//
// It repeats a check that fails, since a sound agent may refuse a request, as for a rate limit or during an election.
func (v *visit) await(agents []string, limit time.Duration, want string, check func(agent string) error) {
	if v.err != nil {
		return
	}
	limit = v.stretch(limit)
	deadline := v.now() + limit
	errs := make([]error, len(agents))
	var wg sync.WaitGroup
	for i, agent := range agents {
		wg.Go(func() { errs[i] = v.poll(deadline, func() error { return check(agent) }) })
	}
	wg.Wait()
	for i, err := range errs {
		if err != nil {
			v.fail(agents[i], "want %s within %v; %v", want, limit.Round(time.Millisecond), err)
		}
	}
}

// awaitOnce is like await, for a single check. where is the agent, or another place such as a datacenter.
func (v *visit) awaitOnce(where string, limit time.Duration, want string, check func() error) {
	v.await([]string{where}, limit, want, func(string) error { return check() })
}

// poll calls check at growing intervals, until it succeeds or the deadline has passed.
func (v *visit) poll(deadline time.Duration, check func() error) error {
	const firstPause, longestPause = 250 * time.Millisecond, 2 * time.Second
	for pause := firstPause; ; pause = min(2*pause, longestPause) {
		err := check()
		if err == nil || v.now() >= deadline {
			return err
		}
		time.Sleep(min(pause, deadline-v.now()))
	}
}

// send sends one request with the management token.
func (t *Tour) send(agent, line, body string) response {
	return t.sendAs(t.client.adminSecret, agent, line, body)
}

func (t *Tour) sendAs(secret, agent, line, body string) response {
	const timeout = 12 * time.Second // an agent may wait 10 s for a registration to reach the catalog
	return t.client.send(agent, request{line, body, secret, t.stretch(timeout)})
}

func (t *Tour) get(agent, path string) response { return t.send(agent, "GET "+path, "") }

// must requires that a request promptly succeeds at each agent.
func (v *visit) must(line, body string, agents ...string) {
	v.await(agents, prompt, "status 200 for "+line, func(agent string) error { return v.send(agent, line, body).ok() })
}

// create is like must at one agent, and decodes the response.
func (v *visit) create(line, body, agent string, into any) {
	v.awaitOnce(agent, prompt, "status 200 for "+line, func() error { return v.send(agent, line, body).decode(into) })
}

// expect requires that the response to a read promptly has a text at each agent.
func (v *visit) expect(path, text string, agents ...string) {
	v.await(agents, prompt, fmt.Sprintf("%#q in GET %s", text, path), func(agent string) error { return v.get(agent, path).has(text) })
}

// expectAddress requires that each agent promptly resolves the name of a service or a prepared query.
func (v *visit) expectAddress(name string, agents ...string) {
	deadline := v.now() + v.stretch(prompt)
	v.await(agents, prompt, "an address for "+name, func(agent string) error { return v.client.resolve(agent, name, deadline) })
}
