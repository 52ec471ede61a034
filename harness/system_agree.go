package harness

import (
	"context"
	"slices"
	"time"

	"tribune/harness/internal/checker"
	"tribune/linearizability"
	"tribune/sim/nemesis"
)

// For System.Agree, the nodes are compared at the end of a run. That comparison cannot see a write that a node missed
// during a fault if clients have replaced its value since. So a run with faults also compares the nodes after the last
// fault has ended, while the clients' writes wait.

// comparisonState is the state of the comparison after the last fault.
type comparisonState struct {
	start  time.Duration // when it begins
	timer  *time.Timer   // fires then; nil if the run has no such comparison
	active bool
	done   chan struct{} // nil if the run has no such comparison
	writes int           // operations in progress that may write
}

// move changes the start of a comparison. If it differs from the old one, both are later than now.
func (c *comparisonState) move(start, now time.Duration) {
	if start != c.start && c.timer != nil {
		c.timer.Reset(start - now)
	}
	c.start = start
}

// lastFaultEnd returns the time at which the last fault ends, or the end of the fault phase if that is earlier or if a
// fault has a trigger. Branches after that time do not count, since they must not change the run before them.
func (c Case) lastFaultEnd(injections []nemesis.Injection) time.Duration {
	at := lastEnd(injections, 0, c.Duration.Duration)
	for i, b := range c.Branches {
		if b.At.Duration <= at {
			at = lastEnd(injections, b.At.Duration, nemesis.End(c.Duration.Duration, c.Branches[:i+1]))
		}
	}
	return at
}

// lastEnd returns the time at which the last injection known at from ends, clamped to [from, end]. It returns
// end if one of those injections has a trigger.
func lastEnd(injections []nemesis.Injection, from, end time.Duration) time.Duration {
	at := from
	for _, in := range injections {
		switch {
		case in.From > from: // added by a later branch
		case in.On != "": // started by a trigger, so its time is not known in advance
			return end
		default:
			at = max(at, in.Begin+in.For)
		}
	}
	return min(at, end)
}

// scheduleComparison schedules the comparison after the last fault, if the run has one.
func (r *run) scheduleComparison() {
	if len(r.system.Agree) == 0 || len(r.c.Faults) == 0 {
		return
	}
	c := &r.comparison
	c.done = make(chan struct{})
	go func() {
		c.timer = time.NewTimer(c.start)
		<-c.timer.C
		c.active = true
		for waited := time.Duration(0); c.writes > 0 && waited <= r.system.Timeout; waited += pollInterval {
			time.Sleep(pollInterval)
		}
		// If the nodes differ or one does not respond after Settle, wait that long again and compare once more.
		// After a load, go on for as long as they may need to catch up.
		for round := 0; round < 2 || r.world.Now() < c.start+r.c.catchUpTime(); round++ {
			time.Sleep(r.system.Settle)
			r.result.AfterFaults = r.queryNodes(func(o linearizability.Op) linearizability.Op { return o })
			if r.result.Broken != "" || r.result.AfterFaults.Agree() {
				break
			}
		}
		if slices.ContainsFunc(r.nemesis.Log(), func(f nemesis.FaultRecord) bool { return f.At > c.start }) {
			r.result.AfterFaults = nil // a later branch has added a fault, during which the nodes may differ
		}
		c.active = false
		close(c.done)
	}()
}

// awaitComparison waits for the end of the comparison after the last fault, if the run has one.
func (r *run) awaitComparison() {
	if r.comparison.done != nil {
		<-r.comparison.done
	}
}

// compareAtEnd queries the nodes after all clients are done, and adds the operations to the history.
func (r *run) compareAtEnd() {
	if len(r.system.Agree) == 0 || r.result.Broken != "" {
		return
	}
	time.Sleep(r.system.Settle)
	r.result.AtEnd = r.queryNodes(r.appendHistory)
}

// queryNodes has an extra client send each request to each node. It passes each attempt through record.
func (r *run) queryNodes(record func(linearizability.Op) linearizability.Op) (all checker.Responses) {
	client := r.startClient(r.c.Clients+1, func(ctx context.Context, c *Client) {
		for _, request := range r.system.Agree {
			var byNode []linearizability.Op
			for _, node := range c.Nodes {
				var o linearizability.Op
				for tries := 0; o.Outcome != linearizability.OK && tries < finalOperations; tries++ {
					time.Sleep(r.system.Every)
					c.At = node
					c.Operations++
					o = record(r.execute(ctx, c, request))
				}
				byNode = append(byNode, o)
			}
			all = append(all, byNode)
		}
	})
	r.await(time.Duration(len(r.system.Agree)*len(r.system.serving()))*r.clientTimeLimit(), client)
	return all
}

// disagreements returns the anomalies of the final comparison, or else those of the comparison after the
// faults. The operations of the latter are appended to the history only if the nodes disagree, and only after the
// system's own check has run, which could mistake the extra client's reads for the final state. Failed requests are
// ignored in the comparison after the faults, and in the final one if the node is in down.
func (r *Result) disagreements(down []string) []linearizability.Anomaly {
	atEnd := r.observed.AtEnd.WithoutFailuresOf(down)
	if all := atEnd.Anomalies(checker.InTheEnd, r.History); len(all) > 0 {
		return all
	}
	afterFaults := r.observed.AfterFaults.Successes()
	if afterFaults.Agree() {
		return nil
	}
	for _, ops := range afterFaults {
		for i := range ops {
			ops[i].ID = len(r.History)
			r.History = append(r.History, ops[i])
		}
	}
	return afterFaults.Anomalies(checker.AfterTheFaults, r.History)
}
