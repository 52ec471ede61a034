package stepwise

import (
	"fmt"
	"net/http"
	"time"

	"tribune/scenarios/model/mismatch"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/steps"
	"tribune/sim"
)

const (
	maxWatchers = 5 // of a run with models, in which a further one replaces the oldest
	watchTime   = 10 * time.Minute
	// reapTime is the time within which the leader deletes an expired token. Reads hide it at once, but only that wakes queries.
	reapTime = time.Second
	// reactionTime is the time within which an agent notices that a client has sent a query or has hung up.
	reactionTime = 10 * time.Millisecond
)

// A watcher repeats a blocking query, as a client does.
type watcher struct {
	read     step
	conn     *steps.Conn
	last     steps.Response
	done     chan struct{} // closed when it has stopped; nil if it does not run
	needless int           // how often it has returned early without a change, since the last check
	returned time.Duration // when it last did so, or failed
	checked  uint64        // the commit index at the last check
}

func (r *Run) addWatcher(s spec.Step) {
	if len(r.watchers) == maxWatchers && r.servers != nil {
		r.watchers[0].stop()
		r.watchers = r.watchers[1:]
	}
	at := r.Resolve(s.At)
	read := r.interpret(spec.Step{HTTP: "GET " + s.Watch, At: at, Token: s.Token})
	r.watchers = append(r.watchers, &watcher{read: read, conn: r.NewConn(at)})
}

func (r *Run) closeWatchers() {
	for _, w := range r.watchers {
		w.stop()
	}
}

// stopWatchersOfRemoved makes the next check start those watchers anew whose service the agent has removed since the last one.
// They have ended with status 404, so they cannot notice a step that registers the service again.
func (r *Run) stopWatchersOfRemoved() {
	for _, w := range r.watchers {
		if !w.running() && w.last.Status == http.StatusNotFound {
			w.stop()
		}
	}
}

// position returns the parameter with which a query waits for a change of a response, or "" if it cannot.
func position(r steps.Response) string {
	if hash := r.Header.Get("X-Consul-ContentHash"); hash != "" {
		return "hash=" + hash
	} else if r.Index > 0 && (r.Status == http.StatusOK || r.Status == http.StatusNotFound && len(r.Body) == 0) {
		return fmt.Sprint("index=", r.Index)
	}
	return ""
}

// run follows the result until an error.
func (w *watcher) run(world *sim.World, done chan<- struct{}) {
	const maxNeedless = 10 // ends a busy loop
	defer close(done)
	for w.done != nil && position(w.last) != "" && w.needless < maxNeedless {
		s, call := w.read.Step, time.Now()
		s.HTTP = steps.LineOf(s).With(position(w.last), "wait="+watchTime.String()).String()
		next := w.conn.Send(s)
		if position(next) == position(w.last) && difference(s, next, w.last) == nil && time.Since(call) < watchTime {
			w.needless, w.returned = w.needless+1, world.Now()
		} else if position(next) == "" {
			w.returned = world.Now()
		}
		w.last = next
	}
}

func (w *watcher) running() bool {
	select {
	case <-w.done:
		return false
	default:
		return w.done != nil
	}
}

func (w *watcher) stop() {
	done := w.done
	for w.done = nil; done != nil; {
		w.conn.Close() // more than once if it is still connecting
		select {
		case <-done:
			done = nil
		case <-time.After(time.Millisecond):
		}
	}
}

// checkWatchers requires that each watcher has the current result, and starts those that do not run.
func (r *Run) checkWatchers(s spec.Step) error {
	for _, w := range r.watchers {
		if (disrupts(s) || s.Do == steps.Jump) && w.read.Token != "" {
			// A query notices no change of its token while it is being retried, and the expiry only when its timer ends.
			w.stop()
		}
		isIdle := s.HTTP != "" && !disrupts(s) && w.checked == r.committed() && w.running() &&
			!steps.LineOf(s).Under("/v1/event/") // events bypass the log
		if isIdle || !r.Reachable(w.read.At) || r.Leader() == "" {
			continue
		}
		w.checked = r.committed()
		if err := r.checkWatcher(w); err != nil {
			return breaks(invariant.WatcherWakes, err)
		}
	}
	return nil
}

func (r *Run) checkWatcher(w *watcher) error {
	var current steps.Response
	var wrongRead error
	limit := r.wakeTime()
	if steps.LineOf(w.read.Step).Under("/v1/acl/token") {
		limit += reapTime
	}
	err := r.Eventually(limit, func() error {
		current, wrongRead = r.look(w.read)
		if wrongRead != nil || w.done == nil || w.returned < r.recovered && !w.running() {
			return nil
		}
		return mismatch.In(mismatch.As(difference(w.read.Step, w.last, current), "in a new read"), "in the last response of its blocking query")
	})
	switch {
	case wrongRead != nil:
		return wrongRead
	case err == nil && w.needless > 0 && w.returned >= r.recovered && w.read.Token == "": // a change of its token also ends a query
		err = mismatch.Got("its blocking query returned early with the same result and %s", position(w.last)).
			Want("it to wait")
	}
	w.needless = 0
	switch isNew := w.last.Body == nil; {
	case err != nil || w.running():
	case isNew:
		err = r.startAmongOthers(w, current)
	default:
		w.start(r.World, current)
	}
	return r.in(w.read.Step, err)
}

// start lets w wait for a change of a response, if that supports blocking.
func (w *watcher) start(world *sim.World, current steps.Response) {
	w.last, w.done = current, nil
	if position(current) == "" {
		return
	}
	done := make(chan struct{})
	w.done = done
	world.Go(func() { w.run(world, done) })
	time.Sleep(reactionTime)
}

// startAmongOthers starts w between two equal watchers, which then hang up. The agent may execute the three as one
// query, but w must not notice that.
func (r *Run) startAmongOthers(w *watcher, current steps.Response) error {
	earlier := &watcher{read: w.read, conn: r.NewConn(w.read.At)}
	later := &watcher{read: w.read, conn: r.NewConn(w.read.At)}
	earlier.start(r.World, current)
	w.start(r.World, current)
	later.start(r.World, current)
	hungUp := r.World.Now()
	later.stop()
	earlier.stop()
	time.Sleep(reactionTime)
	if w.returned > hungUp && w.read.Token == "" && r.committed() == w.checked {
		return mismatch.Got("its blocking query returned %v when equal ones hung up", w.last).Want("it to wait")
	}
	return nil
}
