package explore

import (
	"context"
	"slices"
	"sync"
)

// A task is one run of a case.
type task[C any] struct {
	c    C
	cost int // see Planner

	// Guarded by pool.mu.
	isDue     bool // the current round needs it
	isStarted bool

	done    chan struct{} // closed once the fields below are set
	outcome Outcome
	err     error
}

// A pool runs tasks in parallel. Those that are due go first, in their order, so that an early failure is found as soon as ever.
// Processors that would wait for the end of the round take the other tasks, the costliest first.
type pool[C any] struct {
	ctx      context.Context
	cancel   func()
	subject  Subject[C]
	parallel int
	running  sync.WaitGroup

	mu    sync.Mutex
	tasks []*task[C] // those that are not done
}

// newPool returns a pool whose runs end with ctx. The caller must call close.
func newPool[C any](ctx context.Context, s Subject[C], parallel int) *pool[C] {
	ctx, cancel := context.WithCancel(ctx)
	return &pool[C]{ctx: ctx, cancel: cancel, subject: s, parallel: parallel}
}

// close interrupts the runs, and waits for them.
func (p *pool[C]) close() {
	p.cancel()
	p.running.Wait()
}

// add adds a task that is not due yet. It does not start before the next call of dispatch.
func (p *pool[C]) add(c C, cost int) *task[C] {
	p.mu.Lock()
	defer p.mu.Unlock()
	t := &task[C]{c: c, cost: cost, done: make(chan struct{})}
	p.tasks = append(p.tasks, t)
	return t
}

// makeDue puts a task behind the others that are due, unless it is done.
func (p *pool[C]) makeDue(t *task[C]) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if i := slices.Index(p.tasks, t); i >= 0 {
		t.isDue = true
		p.tasks = append(slices.Delete(p.tasks, i, i+1), t)
	}
}

// dispatch starts as many tasks as may run.
func (p *pool[C]) dispatch() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for t := p.next(); t != nil && p.ctx.Err() == nil; t = p.next() {
		t.isStarted = true
		p.running.Go(func() { p.run(t) })
	}
}

// next returns the task to start now, or nil. The caller holds p.mu.
func (p *pool[C]) next() *task[C] {
	var firstDue, costliest *task[C]
	var started, startedEarly int
	for _, t := range p.tasks {
		switch {
		case t.isStarted && t.isDue:
			started++
		case t.isStarted:
			started++
			startedEarly++
		case t.isDue && firstDue == nil:
			firstDue = t
		case !t.isDue && (costliest == nil || t.cost > costliest.cost):
			costliest = t
		}
	}
	switch {
	case started == p.parallel:
		return nil
	case firstDue != nil:
		return firstDue
	case startedEarly == p.parallel-1: // the next round must be able to begin
		return nil
	}
	return costliest
}

func (p *pool[C]) run(t *task[C]) {
	t.outcome, t.err = p.subject.Run(p.ctx, t.c)
	p.mu.Lock()
	p.tasks = slices.DeleteFunc(p.tasks, func(other *task[C]) bool { return other == t })
	p.mu.Unlock()
	close(t.done)
	p.dispatch()
}
