package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"tribune/harness/internal/checker"
	"tribune/linearizability"
	"tribune/linearizability/isolation"
)

// A txnSession is the connection of a client of Transactions. It gets its number at its first transaction.
type txnSession struct {
	database
	number int
}

var errRolledBack = fmt.Errorf("%w by the client", ErrAborted)

// request returns the request that executes a plan. The key of its operation is the name of a group.
func (g *txnGenerator) request(c *Client, p txnPlan) request {
	var written []string
	for _, s := range p.steps {
		if s.Value != "" {
			written = append(written, s.Value)
		}
	}
	op := linearizability.Op{Kind: checker.Transact, Key: p.steps[0].Key[:groupNameLength], Value: strings.Join(written, " ")}
	if p.isReadOnly {
		op.Kind = checker.ReadOnlyTxn
	}
	return request{op: op, send: func(ctx context.Context, conn connection, o *linearizability.Op, d *checker.Detail) error {
		session := conn.(*txnSession)
		if session.number == 0 {
			g.sessions++
			session.number = g.sessions
		}
		e := &txnExecution{txnGenerator: g, client: c, plan: p, exists: map[string]bool{}}
		err := e.execute(ctx, session)
		d.Session, d.Steps = session.number, e.done
		o.Seen = isolation.Describe(e.done)
		return err
	}}
}

// A txnExecution is the state of a client's current transaction.
type txnExecution struct {
	*txnGenerator
	client *Client
	plan   txnPlan
	done   []isolation.Step // with the names of values
	exists map[string]bool  // the keys that the transaction has last found or written
	// For a long reader: txnGenerator.commits after its last pause, and the pauses in a row without a commit.
	commitsSeen, idlePauses int
}

// execute executes the plan. Any error before the commit wraps ErrNotApplied, since the client then never commits.
func (e *txnExecution) execute(ctx context.Context, db database) error {
	if e.plan.isLong {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(e.client.session.ctx, e.run.system.Timeout+time.Duration(len(e.plan.steps)-1)*e.longPause())
		defer cancel()
		e.hasLongReader, e.commitsSeen = true, e.commits
		defer func() { e.hasLongReader = false }()
	}
	tx, err := db.begin(ctx, e.plan.isReadOnly)
	if err != nil {
		return notApplied(err)
	}
	if err := e.executeSteps(ctx, tx); err != nil {
		if rollbackErr := tx.rollback(ctx); rollbackErr != nil && errors.Is(err, ErrAborted) {
			// The connection may still have the transaction. So the error must not be ErrAborted, which would keep it.
			return fmt.Errorf("%w: %v; rollback: %v", ErrNotApplied, err, rollbackErr)
		}
		return notApplied(err)
	}

	e.think()
	switch {
	case e.plan.rollsBack:
		return notApplied(cmp.Or(tx.rollback(ctx), errRolledBack))
	case e.plan.isReadOnly:
		return notApplied(tx.commit(ctx))
	}
	return e.commitWrites(ctx, tx)
}

// commitWrites commits a transaction that has written, and lets the other clients know.
func (e *txnExecution) commitWrites(ctx context.Context, tx transaction) error {
	notice := e.nextCommit
	e.nextCommit = newCommitNotice() // before the close, at which another client may run
	notice.steps = e.done
	close(notice.sent)

	start := e.run.world.Now()
	if err := tx.commit(ctx); err != nil {
		return err
	}
	e.commits++
	e.commitTook = min(e.run.world.Now()-start, e.run.system.Timeout)
	return nil
}

// notApplied wraps ErrNotApplied around an error. err may be nil.
func notApplied(err error) error {
	if err == nil || errors.Is(err, ErrNotApplied) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrNotApplied, err)
}

func (e *txnExecution) executeSteps(ctx context.Context, tx transaction) error {
	for i, s := range e.plan.steps {
		e.think()
		if e.plan.isLong && i > 0 && !e.awaitCommits() {
			return nil
		}
		if err := e.executeStep(ctx, tx, s); err != nil {
			return err
		}
	}
	return nil
}

func (e *txnExecution) executeStep(ctx context.Context, tx transaction, s isolation.Step) error {
	switch {
	case s.Action != isolation.Delete:
	case e.exists[s.Key]:
		s.Value = ""
	default: // the deletion of a missing key need not be a write
		s.Action = isolation.Put
	}
	sent := s
	sent.Value = padded(s.Value)
	response, err := tx.do(ctx, sent)
	if err != nil && s.Action != isolation.Put { // the check must know the value of a put, in case somebody sees it
		return err
	}

	if s.Action == isolation.Get {
		s.Value = nameOf(response.Value)
	}
	if s.Action == isolation.Scan {
		clear(e.exists)
	} else {
		e.exists[s.Key] = s.Value != ""
	}
	for _, entry := range response.Entries {
		entry.Value = cmp.Or(nameOf(entry.Value), `""`)
		e.exists[entry.Key] = true
		s.Entries = append(s.Entries, entry)
	}
	e.done = append(e.done, s)
	return err
}

// think waits between two requests, so that transactions overlap.
func (e *txnExecution) think() {
	if e.mix.think == 0 || e.plan.isHurried || e.isDense() {
		return
	}
	time.Sleep(scale(e.client.Rand().Float64(), e.mix.think/time.Duration(len(e.plan.steps))))
}

// longPause returns the time for which a long reader waits between its steps.
func (e *txnExecution) longPause() time.Duration {
	return min(5*e.run.system.Every, e.run.system.Timeout/5)
}

// awaitCommits lets a long reader wait, and reports whether it should go on. It gives up if nobody commits, since in some
// databases it blocks the writers.
func (e *txnExecution) awaitCommits() bool {
	const maxIdlePauses = 3
	time.Sleep(e.longPause())
	e.idlePauses++
	if e.commits > e.commitsSeen {
		e.commitsSeen, e.idlePauses = e.commits, 0
	}
	return e.idlePauses < maxIdlePauses && e.run.load.inFaultPhase()
}
