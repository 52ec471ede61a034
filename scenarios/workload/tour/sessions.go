package tour

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/scenarios/spec"
)

const (
	// sessionTTL is the shortest one. A session lasts for twice as long.
	sessionTTL = 10 * time.Second
	// expiryDelay is the time in which the leader ends a session that is due, according to docs/agent/guarantees.md.
	expiryDelay = 2 * time.Second
)

// A holder is a session with its lock.
type holder struct{ session, key string }

// sessionOn returns the body that creates a session on an agent's node. fields are further ones, in JSON.
func (t *Tour) sessionOn(agent, fields string) string {
	return fmt.Sprintf(`{"Node": %q, "LockDelay": "1ms", %s}`, t.cluster.NodeName(agent), fields)
}

// expiring are the fields of a session that only its TTL ends.
const expiring = `"TTL": "10s", "NodeChecks": []`

// acquire creates a session, and locks a new key with it.
func (v *visit) acquire(agent, fields string) holder {
	var session struct{ ID string }
	v.create("PUT /v1/session/create", v.sessionOn(agent, fields), agent, &session)
	h := holder{session.ID, "/v1/kv/tour/locks/" + v.mark()}
	v.awaitOnce(agent, prompt, "a free lock", func() error {
		return v.send(agent, "PUT "+h.key+"?acquire="+h.session, "").has("true")
	})
	return h
}

// expiry lets one session expire, which must free its lock in time, and renews another.
func expiry(v *visit) {
	const fields = expiring + `, "Behavior": "delete"`
	agent := v.dc.last()
	_, term := leaderOf(v.cluster, v.dc)
	kept := v.acquire(agent, fields)
	abandoned := v.acquire(agent, fields)
	created := v.now()

	v.sleep(sessionTTL / 2)
	v.expect(abandoned.key, abandoned.session, agent)
	v.sleep(sessionTTL / 2)
	v.must("PUT /v1/session/renew/"+kept.session, "", agent)
	v.awaitExpiry(created, term, prompt, func() error { return v.get(agent, abandoned.key).is(http.StatusNotFound) })

	isDue := v.now()-created >= v.cluster.Plan.Scenario.Earliest(2*sessionTTL)+sessionTTL/2
	if !isDue { // as it may be after an election
		v.expect(kept.key, kept.session, agent)
	}
	v.must("PUT /v1/session/destroy/"+kept.session, "", agent)
}

// awaitExpiry waits for sessions that were last renewed at a time and in a term. The limit counts from their deadline.
func (v *visit) awaitExpiry(renewed time.Duration, term uint64, limit time.Duration, haveEnded func() error) {
	lifetime := v.cluster.Plan.Scenario.Latest(2 * sessionTTL)
	v.sleep(renewed + lifetime - v.now())
	if _, current := leaderOf(v.cluster, v.dc); current != term {
		limit += lifetime + v.cluster.Plan.Scenario.Recovery.Leader.Duration // a new leader restarts the timers
	}
	want := fmt.Sprintf("the end of sessions with a TTL of %v that were due at %v,", sessionTTL, (renewed + lifetime).Round(time.Millisecond))
	v.awaitOnce(v.dc.last(), limit, want, func() error { return haveEnded() })
}

// A keeper renews a session from the first lap on, also during the chores.
type keeper struct {
	renewed time.Duration // when it sent the last request that gave the session another TTL
	lost    *failure      // set if a session has ended within its TTL
}

// renewals requires that a session has lasted for as long as it was renewed in time, whichever servers have led meanwhile.
func renewals(v *visit) {
	if v.dc.keeper == nil {
		// An agent's node would take the session with it when that agent leaves.
		v.must("PUT /v1/catalog/register", `{"Node": "ext-kept", "Address": "192.0.2.7"}`, v.dc.first())
		v.dc.keeper = &keeper{}
		v.cluster.World.Go(func() { v.keep(v.dc) })
	}
	k, began := v.dc.keeper, v.now()
	v.awaitOnce(v.dc.name, sessionTTL+prompt, "the renewal of a standing session", func() error {
		if k.renewed < began {
			return errors.New("no agent has acknowledged one")
		}
		return nil
	})
	if k.lost != nil {
		v.failAt(k.lost.at, v.dc.name, k.lost.text)
	}
}

// keep renews a session at each agent in turn, until the client is closed. If an outage ends the session, keep creates another.
func (t *Tour) keep(dc *datacenter) {
	const interval = sessionTTL / 4
	k := dc.keeper
	var session struct{ ID string }
	for agent := dc.first(); t.client.node.Running(); agent = dc.next(agent) {
		sent := t.cluster.World.Now()
		var r response
		if session.ID == "" {
			r = t.send(agent, "PUT /v1/session/create", `{"Node": "ext-kept", `+expiring+`}`)
			_ = r.decode(&session) // after a failure, the next round tries again
		} else {
			r = t.send(agent, "PUT /v1/session/renew/"+session.ID, "")
		}
		switch r.status {
		case http.StatusOK:
			k.renewed = sent
		case http.StatusNotFound:
			session.ID = ""
			// Consul promises the TTL, and not the second one that it grants.
			now := t.cluster.World.Now()
			if age := now - k.renewed; k.lost == nil && age < t.cluster.Plan.Scenario.Earliest(sessionTTL) {
				k.lost = &failure{now, fmt.Sprintf("want a session with a TTL of %v to last; %v after its renewal at %v, %s did not find it",
					sessionTTL, age.Round(time.Millisecond), k.renewed.Round(time.Millisecond), agent)}
			}
		}
		time.Sleep(interval)
	}
}

// expireTogether abandons many sessions at once. The leader must not end them one commit after another.
func (v *visit) expireTogether(commit time.Duration) {
	const workers, each = 25, 4
	agent := v.dc.last()
	name := v.mark()
	_, term := leaderOf(v.cluster, v.dc)
	body := v.sessionOn(agent, expiring+`, "Name": "`+name+`"`)
	for range each {
		v.must("PUT /v1/session/create", body, slices.Repeat([]string{agent}, workers)...)
	}
	commits := 20
	if v.cluster.Plan.Scenario.Agent.Sizes != (spec.AgentSizes{}) {
		commits = 2 * workers * each // small messages and files leave little to batch
	}
	v.awaitExpiry(v.now(), term, expiryDelay+time.Duration(commits)*commit, func() error {
		var sessions []struct{ Name string }
		if err := v.get(agent, "/v1/session/node/"+v.cluster.NodeName(agent)).decode(&sessions); err != nil {
			return err
		}
		sessions = slices.DeleteFunc(sessions, func(s struct{ Name string }) bool { return s.Name != name })
		if len(sessions) > 0 {
			return fmt.Errorf("%d of %d remain", len(sessions), workers*each)
		}
		return nil
	})
}

// A contender is a program that wants a slot of a semaphore.
type contender struct {
	agent   string
	outcome error // nil once it has a slot
	release func()
}

// semaphores lets two programs compete for one slot, with Consul's client. The second must get it as soon as the first is done.
func semaphores(v *visit) {
	prefix := "tour/semaphores/" + v.mark()
	awaitSlot := func(c *contender) {
		v.awaitOnce(c.agent, prompt, "a free slot of a semaphore", func() error { return c.outcome })
	}
	first := v.contend(v.dc.first(), prefix)
	awaitSlot(first)
	second := v.contend(v.dc.last(), prefix)
	v.sleep(time.Second)
	if second.outcome == nil {
		v.fail(second.agent, "a program has the only slot of a semaphore, which one at %s holds", first.agent)
	}
	first.release()
	awaitSlot(second)
	second.release()
	v.must("DELETE /v1/kv/"+prefix+"/?recurse", "", v.dc.first())
}

// contend starts a contender.
func (v *visit) contend(agent, prefix string) *contender {
	released, done := make(chan struct{}), make(chan struct{})
	c := &contender{agent: agent, outcome: errors.New("it still waits")}
	c.release = sync.OnceFunc(func() {
		close(released)
		if c.outcome == nil {
			<-done
		}
	})
	v.client.node.Go(func() {
		defer close(done)
		semaphore, err := v.client.semaphore(agent, prefix)
		if err != nil {
			c.outcome = err
			return
		}
		if _, c.outcome = semaphore.Acquire(released); c.outcome == nil {
			<-released
			_ = semaphore.Release() // a failure shows in the wait of the next contender
		}
	})
	return c
}

// semaphore must run in the client's process.
func (c *client) semaphore(agent, prefix string) (*api.Semaphore, error) {
	consul, err := api.NewClient(&api.Config{
		Address: httpAddress(agent), Token: c.adminSecret, HttpClient: &http.Client{Transport: c.linkTo(agent).transport},
	})
	if err != nil {
		return nil, err
	}
	return consul.SemaphoreOpts(&api.SemaphoreOptions{Prefix: prefix, Limit: 1, SemaphoreWaitTime: time.Minute})
}
