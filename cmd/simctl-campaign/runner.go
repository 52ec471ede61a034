package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"tribune/sim/explore/worker"
)

// pollInterval is the interval at which a worker looks for a new plan (the coordinator's instructions), new corpus
// entries and findings to shrink.
const pollInterval = time.Second

// errFinished ends a worker whose campaign has finished.
var errFinished = errors.New("the campaign has finished")

// runner is a worker: it takes tasks from the queue and passes them to its executor, the process that runs cases.
type runner struct {
	store    *store
	executor *executor
	out      *console
	parallel int
	local    bool // the coordinator is in this process, and reports the progress

	name        string
	plan        atomic.Pointer[plan]
	revision    uint64      // the plan's revision in the bucket
	corpusSeq   uint64      // the sequence number of the last corpus entry that was sent to the executor
	pollShrinks atomic.Bool // set by each poll: the next free goroutine checks the queue for a finding to shrink
	cases       atomic.Uint64
}

// run waits for the campaign to begin, and works until it has finished.
func (w *runner) run(ctx context.Context) error {
	host, _ := os.Hostname() // the name is only for display
	w.name = fmt.Sprintf("%s/%d", host, os.Getpid())
	ctx, stop := context.WithCancelCause(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		select {
		case <-w.executor.done:
			stop(w.executor.err)
		case <-ctx.Done():
		}
	})
	err := w.awaitPlan(ctx)
	if err == nil {
		for range w.parallel {
			running.Go(func() { stop(w.work(ctx)) })
		}
	}
	for err == nil {
		if err = sleep(ctx, pollInterval); err == nil {
			err = retry(ctx, w.out, func() error { return w.poll(ctx) })
		}
		if !w.local {
			w.out.progress(func() string { return "  this worker has run " + count(w.cases.Load(), "case") })
		}
	}
	stop(err)
	running.Wait()
	if err = context.Cause(ctx); errors.Is(err, errFinished) {
		return nil
	}
	return err
}

// awaitPlan waits until a coordinator has written a plan, and gives the corpus to the executor.
func (w *runner) awaitPlan(ctx context.Context) error {
	for first := true; ; first = false {
		var p plan
		var revision uint64
		err := retry(ctx, w.out, func() (err error) {
			if err = w.store.open(ctx); err == nil {
				p, revision, err = get[plan](ctx, w.store, planKey)
			}
			if isAbsent(err) {
				return nil
			}
			return err
		})
		if err != nil {
			return err
		}
		// Skip a plan left by an earlier search: one that had already finished when this worker started or, for a
		// local worker, one with another identity (build and input).
		if first && p.Phase == finished || w.local && p.Identity != w.executor.identity() {
			w.revision = revision
		}
		if revision > w.revision {
			w.revision = revision
			if err := w.applyPlan(p); err != nil {
				return err
			}
			if !w.local {
				w.out.printf("%s: working with %s in parallel", w.store.name, count(w.parallel, "run"))
			}
			return retry(ctx, w.out, func() error { return w.poll(ctx) })
		}
		if first && !w.local {
			w.out.printf("%s: waiting for a coordinator at %s", w.store.name, w.store.address())
		}
		if err := sleep(ctx, pollInterval); err != nil {
			return err
		}
	}
}

// applyPlan adopts a plan, or returns the reason to stop.
func (w *runner) applyPlan(p plan) error {
	switch id := w.executor.identity(); {
	case p.Identity != id:
		return badInput("this worker was rejected: the campaign %s %s; give it the same program and arguments as the "+
			"coordinator", w.store.name, p.Identity.difference(id))
	case p.Phase == finished:
		return fatalError{errFinished}
	}
	w.plan.Store(&p)
	return nil
}

// poll reads what the coordinator has written since the last call.
func (w *runner) poll(ctx context.Context) error {
	p, revision, err := get[plan](ctx, w.store, planKey)
	if err == nil && revision > w.revision {
		w.revision = revision
		err = w.applyPlan(p)
	}
	if err != nil {
		return err
	}
	w.pollShrinks.Store(true)
	current := w.plan.Load()
	return w.store.readCorpus(ctx, current.Identity.Input, current.FirstInput, &w.corpusSeq, w.executor.add)
}

// work runs one task at a time until an error occurs.
func (w *runner) work(ctx context.Context) error {
	for ctx.Err() == nil {
		consumer, wait, do := w.store.cases, batchTime, w.runCase
		if w.pollShrinks.Swap(false) {
			consumer, wait, do = w.store.shrinks, 0, w.shrink
		} else if w.plan.Load().Phase != searching {
			_ = sleep(ctx, pollInterval/4) // the loop ends with the context
			continue
		}
		var tasks []jetstream.Msg
		err := retry(ctx, w.out, func() (err error) {
			tasks, err = fetch(consumer, 1, wait)
			return err
		})
		if err == nil && len(tasks) > 0 {
			err = w.runWithLease(ctx, tasks[0], do)
		}
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}

// runWithLease runs a task and keeps extending its lease. It ignores failed acknowledgements: the task is then
// redelivered.
func (w *runner) runWithLease(ctx context.Context, m jetstream.Msg,
	do func(context.Context, jetstream.Msg) error) error {
	done := make(chan struct{})
	var heartbeat sync.WaitGroup
	heartbeat.Go(func() {
		for {
			select {
			case <-time.After(w.plan.Load().Lease / 4):
				_ = m.InProgress()
			case <-done:
				return
			}
		}
	})
	err := do(ctx, m)
	close(done)
	heartbeat.Wait()
	if err != nil {
		_ = m.Nak()
		return err
	}
	_ = m.Ack()
	return nil
}

func (w *runner) runCase(ctx context.Context, m jetstream.Msg) error {
	number, err := strconv.ParseUint(m.Subject()[strings.LastIndexByte(m.Subject(), '.')+1:], 10, 64)
	if err != nil || number == 0 {
		w.out.warnf("dropping the task %s, which has no valid case number", m.Subject())
		return nil
	}
	start := time.Now()
	response, err := w.executor.call(ctx, worker.Request{Run: number})
	if err != nil {
		return err
	}
	if err := w.report(ctx, result{Number: number, Took: time.Since(start), Result: *response.Run}); err != nil {
		return fmt.Errorf("case %d: %w", number, err)
	}
	w.cases.Add(1)
	return nil
}

func (w *runner) shrink(ctx context.Context, m jetstream.Msg) error {
	f, err := decode[finding](m.Data())
	limit := w.plan.Load().Shrink
	if err != nil || f.Identity != w.executor.identity() || limit == 0 {
		return nil // the coordinator queues it again if it is needed
	}
	response, err := w.executor.call(ctx, worker.Request{Shrink: &worker.Shrink{Failure: f.Failure, Limit: limit}})
	if err != nil {
		return err
	}
	return w.report(ctx, result{Finding: f.id(), Shrunk: response.Shrunk})
}

func (w *runner) report(ctx context.Context, r result) error {
	r.Identity, r.Worker = w.executor.identity(), w.name
	// Allow less than half of max_payload: a finding is stored in one message with its shrunk case and the headers.
	if limit := w.store.conn.MaxPayload() * 2 / 5; int64(len(encode(r))) > limit {
		w.out.warnf("omitting a case from a result that exceeds %d bytes; raise max_payload of NATS", limit)
		r = r.truncated()
	}
	return retry(ctx, w.out, func() error { return publish(ctx, w.store, "results", r) })
}
