package nemesis

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"tribune/sim/trace"
)

// An action is an operation of a person or a program that looks after the cluster, such as a transfer of the leadership.
// A case lists it among its faults, so it has their times, triggers and targets. Unlike a fault it takes time, and it
// can fail: its command may be interrupted (Fault.Interrupt) and repeated (Fault.Retries).

// Action returns the kind of an action, for the Topology.Kinds of an Operator. words is the format of its description;
// %s is the target.
//
// If the action lasts, the Operation is undone when the time Fault.For has passed, or else at the end of the fault phase.
func Action(name, words string, lasts bool, effects Effects) Kind {
	return Kind{
		Name: name, Words: words, Instant: !lasts, Effects: effects,
		Takes:    []string{"target!", "with", "retries", "interrupt"},
		isAction: true,
		check:    (*checker).action,
		describe: func(s Injection, loc location) string { return describeAction(words, s, loc) },
	}
}

// IsAction reports whether [Action] has returned the kind.
func (k Kind) IsAction() bool { return k.isAction }

// ActionTrigger returns the trigger action-begins, for the Topology.Points of an Operator. It aims faults into actions.
// The text for TriggerCondition.Line is "action", a space and the action's name.
func ActionTrigger() Trigger {
	return Trigger{
		Name: "action-begins", About: "is the target of an action that begins", Takes: "line",
		Event: EventMatch{Kind: trace.Fault, Text: "^" + actionPrefix},
	}
}

const actionPrefix = "action "

// An Operator is a Cluster with actions.
type Operator interface {
	Cluster
	// Operation prepares an action on one of its targets, and must not block. via is the node of Fault.With, which should
	// get the command; if it is "", the Operator chooses.
	Operation(s Injection, target, via string) Operation
}

// An Operation is an action on one node.
type Operation struct {
	// Try makes one attempt. It must return soon after ctx has ended.
	Try func(ctx context.Context) error
	// Undo, if not nil, is called once after the last attempt, whether or not that has succeeded.
	Undo func()
}

const (
	maxRetries = 100
	retryPause = time.Second
	// attemptTimeout is the patience of an operator. It bounds the wait for an action at the end of the fault phase.
	attemptTimeout = time.Minute
)

func (c *checker) action() {
	f := c.fault
	if f.Retries < 0 || f.Retries > maxRetries {
		c.fail("retries", "retries: %d is not between 0 and %d", f.Retries, maxRetries)
	}
	if f.Interrupt.Duration < 0 || f.Interrupt.Duration > attemptTimeout {
		c.fail("interrupt", "interrupt: %v is not between 0s and %v, after which every attempt ends", f.Interrupt, attemptTimeout)
	}
	c.pairOfNodes()
}

func describeAction(words string, s Injection, loc location) string {
	text := fmt.Sprintf(words, loc.target)
	if loc.single {
		text = fmt.Sprintf(words, loc.ends[0]) + ", through " + loc.ends[1]
	}
	if s.Interrupt.Duration > 0 {
		text += fmt.Sprintf(", interrupted after %v", s.Interrupt)
	}
	if s.Retries > 0 {
		text += fmt.Sprintf(", in up to %d attempts", s.Retries+1)
	}
	return text
}

// perform starts an action, which is the entry of the log with this index. Heal ends its retries, and waits for it.
func (n *Nemesis) perform(s Injection, entry int, targets []string) {
	via := ""
	if s.With != "" {
		targets, via = targets[:1], targets[1]
	}
	targets = n.topology.expand(targets)
	n.log[entry].Nodes = targets

	healed, heal := context.WithCancel(context.Background())
	id := n.next
	n.next++
	n.active[id] = heal
	done := make(chan struct{})
	n.repairs = append(n.repairs, done)

	var wg sync.WaitGroup
	for _, target := range targets {
		wg.Add(1)
		n.world.Go(func() {
			defer wg.Done()
			n.operate(healed, s, entry, target, via)
		})
	}
	n.world.Go(func() {
		wg.Wait()
		delete(n.active, id)
		if !n.effective[s.name()] && len(targets) > 0 { // a zone may be empty
			n.log[entry].NoEffect = "it " + n.log[entry].Outcomes[0]
		}
		n.recordEnd(s, entry)
		close(done)
	})
}

// operate takes an action on one target from its first attempt to its end. healed ends with the fault phase.
func (n *Nemesis) operate(healed context.Context, s Injection, entry int, target, via string) {
	defer s.abortOnPanic()
	lasting, cancel := context.WithTimeout(healed, max(s.For, time.Millisecond)) // like any fault, it ends after its start
	defer cancel()
	operation := n.cluster.(Operator).Operation(s, target, via)
	n.announceAt(target, s, actionPrefix+s.Kind)

	var err error
	attempts := 0
	for {
		err = attempt(operation, s, attempts)
		attempts++
		if err == nil || attempts > s.Retries || !sleep(healed, retryPause) {
			break
		}
	}
	if err == nil {
		n.markEffective(s)
	}
	outcome := describeOutcome(target, attempts, err)
	n.log[entry].Outcomes = append(slices.Clone(n.log[entry].Outcomes), outcome)
	n.world.Recordf(trace.Op, target, "", "%s %s", s.Kind, outcome)

	<-lasting.Done()
	if operation.Undo != nil {
		operation.Undo()
	}
}

// attempt tries an operation after a number of earlier attempts. Only the first one is interrupted.
func attempt(operation Operation, s Injection, earlier int) error {
	timeout := attemptTimeout
	if earlier == 0 && s.Interrupt.Duration > 0 {
		timeout = s.Interrupt.Duration
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return operation.Try(ctx)
}

// sleep waits for d, and reports false if ctx ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

func describeOutcome(target string, attempts int, err error) string {
	which := ""
	if attempts > 1 {
		which = fmt.Sprintf(" in the %s attempt", ordinal(attempts))
	}
	if err == nil {
		return fmt.Sprintf("succeeded for %s%s", target, which)
	}
	reason, _, _ := strings.Cut(err.Error(), "\n")
	return fmt.Sprintf("failed for %s%s: %.200s", target, which, reason)
}
