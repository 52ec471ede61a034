package harness

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"tribune/harness/internal/checker"
	"tribune/linearizability"
)

// The clients' operations are random, so they cannot show that an answer is missing: a key may have had no request, or
// a request may have gone to a node that need not serve it. In the final phase of a typedWorkload, one more client
// demands each answer, from each node in turn.

// A finalPhase is the state of that client.
type finalPhase struct {
	*session
	// timeout is the time for which the client waits for one answer. System.Settle extends it, and with hasLease, Lock.Lease.
	timeout  time.Duration
	hasLease bool
	// maxSteps limits the responses of a final read that count as progress, in case a system invents messages forever.
	maxSteps int
	first    int // the index of the node that is tried first, since it has served the last request
}

const (
	// finalAttempts is the least number of times that each node is asked for an answer.
	finalAttempts = 3
	// leasesToWait allows for a system that keeps a lock for longer than its holder may rely on it. For example, it may
	// double the lease, start it again after an election, and keep the lock free for a while afterwards.
	leasesToWait = 5
)

// runFinalPhase runs the final phase, if the system has a typedWorkload.
func (r *run) runFinalPhase() {
	if r.generator == nil || r.result.Broken != "" {
		return
	}
	r.result.FinalPhase = len(r.result.History)
	f := &finalPhase{
		timeout:  finalAttempts*(r.system.Settle+r.system.Timeout) + r.c.catchUpTime(),
		maxSteps: 2*len(r.result.History) + 100,
	}
	if lock, ok := r.generator.(*lockGenerator); ok {
		f.timeout += leasesToWait * lock.lease
		f.hasLease = true
	}
	client := r.startClient(r.c.Clients+1, func(_ context.Context, c *Client) {
		f.session = c.session
		suspects := r.timedOutNodes()
		r.generator.finish(f)
		for _, node := range suspects {
			r.health(node).RespondsAgain = f.responds(node)
		}
	})
	// The phase takes as long as its reads make progress. The client hangs only if it adds nothing to the history.
	exit := exited(client)
	for length := -1; length < len(r.result.History); {
		length = len(r.result.History)
		select {
		case <-exit:
			length = len(r.result.History)
		case <-time.After(f.timeout + r.clientTimeLimit()):
		}
	}
	r.await(0, client)
}

// timedOutNodes returns the nodes at which the last request of the clients has timed out. Clients turn away from such a
// node, and so may not see it recover.
func (r *run) timedOutNodes() []string {
	timedOut := map[string]bool{}
	for _, o := range r.result.History {
		if o.Client <= r.c.Clients && !isPassiveTyped(o) {
			timedOut[o.ServedBy] = r.system.timedOut(o)
		}
	}
	return slices.DeleteFunc(slices.Clone(r.system.serving()), func(node string) bool { return !timedOut[node] })
}

// responds reports whether a node serves or refuses a request in time.
func (f *finalPhase) responds(node string) bool {
	for range finalAttempts {
		if !f.run.system.timedOut(f.generator.ping(f, node)) {
			return true
		}
	}
	return false
}

func (f *finalPhase) now() time.Duration { return f.run.world.Now() }

// deadline returns the time at which the client gives up on an answer that it demands now. Once it has given up on
// one, the system has had its time.
func (f *finalPhase) deadline() time.Duration {
	if len(f.run.result.Overdue) > 0 {
		return f.now()
	}
	return f.now() + f.timeout
}

// backOff waits before the nodes are asked again.
func (f *finalPhase) backOff() {
	const roundsPerTimeout = 40
	time.Sleep(f.timeout / roundsPerTimeout)
}

// mayFail reports whether the user allows a kind of operation never to succeed.
func (f *finalPhase) mayFail(kind linearizability.Kind) bool {
	return slices.Contains(f.run.system.Allow.Union(f.run.c.Allow).Failing, string(kind))
}

// perform sends a request to a node, and returns its operation.
func (f *finalPhase) perform(node string, next request) linearizability.Op {
	time.Sleep(f.run.system.Every/10 + 1) // time must pass even if the request takes none
	f.client.At = node
	f.pending = &next
	o := f.run.appendHistory(f.run.execute(f.ctx, f.client, next.op))
	f.client.Operations++
	return o
}

// A probe is one attempt to get an answer from a node. It returns its last operation, and whether that has the answer.
type probe func(node string) (o linearizability.Op, answered bool)

// sending returns the probe that consists of one request.
func (f *finalPhase) sending(newRequest func() request) probe {
	return func(node string) (linearizability.Op, bool) {
		o := f.perform(node, newRequest())
		return o, o.Outcome == linearizability.OK
	}
}

// demand repeats a probe at each node in turn, until one gives the answer to an operation of a kind on a subject,
// such as a key. If none does in time, it reports that.
func (f *finalPhase) demand(kind linearizability.Kind, subject string, try probe) (o linearizability.Op, answered bool) {
	nodes := f.client.Nodes
	start, deadline := f.now(), f.deadline()
	failures := failures{}
	for round := 1; ; round++ {
		for range nodes {
			if o, answered = try(nodes[f.first]); answered {
				return o, true
			}
			// If a probe fails before its main operation, an earlier failure of that operation says more.
			if o.Kind == kind || failures[o.ServedBy].Kind != kind {
				failures[o.ServedBy] = o
			}
			f.first = (f.first + 1) % len(nodes)
		}
		if f.mayFail(kind) {
			return o, false
		}
		if round >= finalAttempts && f.now() >= deadline {
			break
		}
		f.backOff()
	}
	problem := linearizability.AnomalyKind(KindKeepsFailing)
	if failures.last().Outcome == linearizability.OK {
		problem = checker.UnfoundedRefusal
	}
	f.giveUp(problem, fmt.Sprintf("no node has served %s %s", kind, subject), start, failures)
	return o, false
}

// giveUp reports an answer that the client has demanded since start.
func (f *finalPhase) giveUp(kind linearizability.AnomalyKind, what string, start time.Duration, failures failures) {
	last := failures.last()
	text := fmt.Sprintf("%s in %v, after all faults had ended (%s)%s",
		what, (f.now() - start).Round(time.Second/10), failures, checker.SettleHint)
	if f.hasLease {
		text += " or Lock.Lease"
		f.run.result.LacksLeaseTime = true
	}
	anomaly := linearizability.Anomaly{Kind: kind, At: last.Call, Ops: []int{last.ID}, Text: text, MayBeLate: true}
	f.run.result.Overdue = append(f.run.result.Overdue, anomaly)
}

// failures has, for each node, the last operation that lacked an answer.
type failures map[string]linearizability.Op

// byID returns the operations in the order of the history.
func (all failures) byID() (ops []linearizability.Op) {
	for _, o := range all {
		ops = append(ops, o)
	}
	slices.SortFunc(ops, func(a, b linearizability.Op) int { return cmp.Compare(a.ID, b.ID) })
	return ops
}

func (all failures) last() linearizability.Op { return all.byID()[len(all)-1] }

// String lists the last response of each node, since the error of one that need not serve would hide the cause.
func (all failures) String() string {
	ops := all.byID()
	slices.SortFunc(ops, func(a, b linearizability.Op) int { return cmp.Compare(a.ServedBy, b.ServedBy) })
	var parts []string
	for _, o := range ops {
		parts = append(parts, fmt.Sprintf("last on %s: %s", o.ServedBy, cmp.Or(o.Error, o.Seen)))
	}
	return strings.Join(parts, "; ")
}
