package main

import (
	"context"
	"crypto/rand"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"tribune/cmd/internal/campaignflags"
)

const (
	// The coordinator saves its state after each batch of results. These bound a batch's size and duration.
	batchSize = 1024
	batchTime = 500 * time.Millisecond
)

// coordinator issues the cases of a campaign and records their results.
type coordinator struct {
	options  campaignflags.Options
	store    *store
	identity identity
	out      *console
	id       string
	started  time.Time

	ledger        *ledger // nil until load succeeds, and again after a step fails
	claimRevision uint64  // the revision of the state with which this coordinator last claimed the campaign
	savedAt       time.Time

	phase        phase
	shrunkAt     time.Time       // when the search ended, or a finding was last shrunk
	reconciledAt time.Time       // when the queue was last compared with the state
	missing      map[string]bool // NATS subjects of the tasks that were first found missing at reconciledAt

	counted uint64 // cases counted since this coordinator started
	workers map[string]workerStatus
}

func newCoordinator(o campaignflags.Options, s *store, id identity, out *console) *coordinator {
	return &coordinator{options: o, store: s, identity: id, out: out, id: rand.Text(), started: time.Now(),
		phase: searching, workers: map[string]workerStatus{}}
}

// load creates or continues the campaign, and becomes its coordinator.
func (c *coordinator) load(ctx context.Context) error {
	if err := c.store.create(ctx, c.options.Replicas); err != nil {
		return err
	}
	if err := c.store.open(ctx); err != nil {
		return err
	}
	l, err := openLedger(ctx, c.store)
	switch {
	case err != nil:
		return err
	case l.revision < c.claimRevision:
		return errors.New("the state was read from a replica that lags behind")
	case c.claimRevision > 0 && l.state.Coordinator != c.id:
		return fatalError{errors.New("another coordinator has taken over the campaign")}
	case l.state.Identity == c.identity:
	case l.revision == 0 || c.options.Renew:
		l.renew(c.identity)
	default:
		return badInput("the campaign %s %s; -renew keeps the corpus of an unchanged scenario and resets the counts "+
			"and findings, another -name starts afresh", c.options.Name, l.state.Identity.difference(c.identity))
	}
	l.state.Coordinator = c.id
	if err := l.save(ctx); err != nil {
		return err
	}
	c.claimRevision, c.savedAt = l.revision, time.Now()
	// Load the corpus only after the claim: it is slow, and meanwhile a running coordinator would save again, which
	// would make the claim's compare-and-set fail.
	if err := l.load(ctx); err != nil {
		return err
	}
	if err := c.store.setLease(ctx, c.options.Lease); err != nil {
		return err
	}
	if err := c.storePlan(ctx, l.state); err != nil {
		return err
	}
	c.ledger = l
	return nil
}

// storePlan stores the coordinator's instructions for the workers.
func (c *coordinator) storePlan(ctx context.Context, s state) error {
	return put(ctx, c.store, planKey, plan{c.identity, c.phase, c.options.Lease, c.options.Shrink, s.FirstInput})
}

// run coordinates until the campaign has finished. It calls report with the status after each step.
func (c *coordinator) run(ctx context.Context, report func(status) error) error {
	for c.phase != finished {
		err := retry(ctx, c.out, func() error {
			if c.ledger == nil {
				if err := c.load(ctx); err != nil {
					return err
				}
			}
			err := c.step(ctx)
			if err != nil {
				c.ledger = nil
			}
			return err
		})
		if err == nil {
			err = report(c.status())
		}
		if err != nil {
			return err
		}
		if c.phase != finished && ctx.Err() != nil {
			return ctx.Err()
		}
	}
	if c.counted == 0 && !c.limitReached() {
		return errors.New("no case was completed since the coordinator started: start workers, or increase -for")
	}
	return nil
}

// step issues tasks, and records one batch of results.
func (c *coordinator) step(ctx context.Context) error {
	if err := c.advance(ctx); err != nil || c.phase == finished {
		return err
	}
	if err := c.issue(ctx); err != nil {
		return err
	}
	if time.Since(c.reconciledAt) >= c.options.Lease {
		if err := c.requeue(ctx); err != nil {
			return err
		}
	}
	messages, err := fetch(c.store.results, int(min(max(c.ledger.state.Outstanding.size(), 1), batchSize)), batchTime)
	if err != nil || len(messages) == 0 {
		return err
	}
	// Finish the batch despite an interruption; otherwise it would be redelivered only after a lease.
	return c.record(context.WithoutCancel(ctx), messages)
}

// advance moves to the next phase if the current one is over.
func (c *coordinator) advance(ctx context.Context) error {
	o, next := c.options, c.phase
	if next == searching && (c.limitReached() || o.For > 0 && time.Since(c.started) >= o.For) {
		next, c.shrunkAt = shrinking, time.Now()
	}
	// The timeout covers two attempts, in case a worker dies just before it finishes shrinking, plus the lease until
	// redelivery and a margin for the runs that continue past the limit of -shrink.
	timeout := 2*o.Shrink + o.Lease + 5*time.Minute
	if left := len(c.findingsToShrink(0)); next == shrinking && (left == 0 || time.Since(c.shrunkAt) > timeout) {
		if left > 0 {
			c.out.warnf("no worker has shrunk a finding for %v; %s left unshrunk", timeout, count(left, "finding"))
		}
		next = finished
	}
	if next == c.phase {
		return nil
	}
	// Saving fails if another coordinator has taken over, whose workers must not be stopped.
	if err := c.save(ctx); err != nil {
		return err
	}
	c.phase = next
	return c.storePlan(ctx, c.ledger.state)
}

// limitReached reports whether the campaign has reached the limit of -cases or -findings.
func (c *coordinator) limitReached() bool {
	o, s := c.options, c.ledger.state
	return o.Cases > 0 && s.Cases >= o.Cases || o.Findings > 0 && len(s.Causes) >= o.Findings
}

// findingsToShrink returns the findings of state.Causes[from:] that remain to be shrunk.
func (c *coordinator) findingsToShrink(from int) (all []finding) {
	for _, cause := range c.ledger.state.Causes[from:] {
		if f := c.ledger.findings[cause.Finding]; f.shrinkable() && c.options.Shrink > 0 {
			all = append(all, f)
		}
	}
	return all
}

// issue queues new cases, up to the limit campaignflags.MaxOutstanding. It does nothing after the search phase, or
// without room for minBatch cases.
func (c *coordinator) issue(ctx context.Context) error {
	s := &c.ledger.state
	outstanding := s.Outstanding.size()
	n, minBatch := campaignflags.MaxOutstanding-outstanding, uint64(batchSize/8)
	if limit := c.options.Cases; limit > 0 {
		left := limit - min(limit, s.Cases+outstanding)
		n, minBatch = min(n, left), min(minBatch, left)
	}
	if c.phase != searching || n == 0 || n < minBatch {
		return nil
	}
	var tasks []task
	for range n {
		s.Last++
		s.Outstanding.push(s.Last)
		tasks = append(tasks, c.store.caseTask(s.Last))
	}
	if err := c.save(ctx); err != nil {
		return err
	}
	return c.store.enqueue(ctx, tasks)
}

// requeue queues again the tasks that are neither queued nor recorded: those of a coordinator that failed between
// saving and queueing, and those that a worker with an earlier build or input took. A task must be missing twice in a
// row, since its result may be in flight.
func (c *coordinator) requeue(ctx context.Context) error {
	queued, err := c.store.queued(ctx)
	if err != nil {
		return err
	}
	var tasks []task
	for number := range c.ledger.state.Outstanding.all() {
		tasks = append(tasks, c.store.caseTask(number))
	}
	for _, f := range c.findingsToShrink(0) {
		tasks = append(tasks, c.store.shrinkTask(f))
	}
	var lost []task
	missing := map[string]bool{}
	for _, t := range tasks {
		switch {
		case queued[t.subject] > 0:
		case c.missing[t.subject]:
			lost = append(lost, t)
		default:
			missing[t.subject] = true
		}
	}
	c.missing, c.reconciledAt = missing, time.Now()
	// Even an idle coordinator must notice that another one has taken over.
	if err := c.save(ctx); err != nil {
		return err
	}
	return c.store.enqueue(ctx, lost)
}

// record saves results, acknowledges them, and queues new findings for shrinking.
func (c *coordinator) record(ctx context.Context, messages []jetstream.Msg) error {
	known := len(c.ledger.state.Causes)
	var workers []string // the worker of each case that was counted
	for _, m := range messages {
		r, err := decode[result](m.Data())
		if err != nil {
			c.out.warnf("dropping a result: %v", err)
			continue
		}
		counted, err := c.ledger.record(ctx, r)
		if err != nil {
			return err
		}
		if counted {
			workers = append(workers, r.Worker)
		}
		if r.Shrunk != nil {
			c.shrunkAt = time.Now()
		}
	}
	if err := c.save(ctx); err != nil {
		return err
	}
	for _, m := range messages {
		_ = m.Ack() // on failure it is redelivered, and ignored as a duplicate
	}
	c.counted += uint64(len(workers))
	for _, name := range workers {
		c.workers[name] = workerStatus{name, c.workers[name].Cases + 1, c.savedAt}
	}
	var tasks []task
	for _, f := range c.findingsToShrink(known) {
		tasks = append(tasks, c.store.shrinkTask(f))
	}
	return c.store.enqueue(ctx, tasks)
}

func (c *coordinator) save(ctx context.Context) error {
	now := time.Now()
	c.ledger.state.Elapsed += now.Sub(c.savedAt)
	c.savedAt = now
	return c.ledger.save(ctx)
}

func (c *coordinator) status() status {
	s := c.ledger.status(c.options.Name)
	s.Phase, s.Unshrunk = c.phase, len(c.findingsToShrink(0))
	s.Workers = slices.SortedFunc(maps.Values(c.workers), func(a, b workerStatus) int {
		return strings.Compare(a.Name, b.Name)
	})
	elapsed := time.Since(c.started)
	s.Rate = float64(c.counted) / elapsed.Seconds()
	if c.options.For > 0 {
		s.Left = max(c.options.For-elapsed, 0)
	}
	if limit := c.options.Cases; limit > s.Cases && c.counted > 0 {
		const maxSeconds = 1e9 // a Duration holds about 9e9 seconds
		left := time.Duration(min(float64(limit-s.Cases)/s.Rate, maxSeconds) * float64(time.Second))
		if c.options.For == 0 || left < s.Left {
			s.Left = left
		}
	}
	return s
}
