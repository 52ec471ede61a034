package harness

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"tribune/harness/internal/checker"
	"tribune/linearizability"
)

// A finalRead reads the remaining history of a store or log from each node. It recognizes the end by a value that it
// has just written, a marker. Then it keeps the stream open, and demands the events of further writes.
type finalRead struct {
	*finalPhase
	source source
	stream checker.Stream
	latest func() int64     // returns the highest position that a client knows
	mark   func() request   // returns the write of a marker
	live   []func() request // return the writes that an open stream must deliver
	// ahead, if not nil, replaces stream by one that begins after the history. Such a stream is opened before its markers
	// are written.
	ahead func() checker.Stream

	end      int64 // the latest position before the first marker
	markers  []string
	failures failures
}

// A nodeRead is the part of a finalRead that concerns one node.
type nodeRead struct {
	node     string
	resume   checker.Stream
	position int64 // of the last item
	steps    int   // the number of times that it has made progress
	marker   int   // the number of markers up to the last one that was delivered
	setbacks int   // attempts in which the stream was silent, or failed without progress
	begun    bool  // with finalRead.ahead: the next attempt resumes the stream, instead of beginning a new one
	stalled  bool
	done     bool
}

var (
	errSilent  = errors.New("the stream is silent")
	errNoWrite = errors.New("no node accepts a write") // which finalPhase.demand has reported
)

// read performs the final read. Each node must deliver or fail, since a node may refuse streams, for example because it is
// not the leader. At least one must deliver.
func (r finalRead) read() {
	if r.ahead != nil {
		r.stream = r.ahead()
	}
	kind, subject := r.source.describeStream(r.stream)
	r.stream.Final = true
	r.end = r.latest()
	r.failures = failures{}
	var reads []*nodeRead
	for _, node := range r.client.Nodes {
		reads = append(reads, &nodeRead{node: node, resume: r.stream, position: -1})
	}
	start, deadline := r.now(), r.deadline()
	for {
		progress := false
		for _, n := range reads {
			steps := n.steps
			if !n.done && errors.Is(r.advance(n), errNoWrite) {
				return
			}
			progress = progress || n.steps > steps
		}
		hasResult := slices.ContainsFunc(reads, func(n *nodeRead) bool { return n.marker > 0 || n.stalled })
		hasAttempts := slices.ContainsFunc(reads, func(n *nodeRead) bool { return !n.done && n.setbacks < finalAttempts })
		switch {
		case !hasAttempts && (hasResult || r.mayFail(kind)):
			return
		case progress:
			start, deadline = r.now(), r.deadline()
		case !hasAttempts && r.now() >= deadline:
			r.giveUp(linearizability.AnomalyKind(KindFinalReadFails), fmt.Sprintf("no node has continued %s %s", kind, subject),
				start, r.failures)
			return
		default:
			r.backOff()
		}
	}
}

// advance makes one attempt to finish the read of a node.
func (r *finalRead) advance(n *nodeRead) error {
	steps := n.steps
	silence := r.run.system.Settle + r.run.system.Timeout
	reachMarker := r.markThenOpen
	if r.ahead != nil {
		reachMarker = r.openThenMark
	}
	t, missing, err := reachMarker(n, silence)
	if errors.Is(err, errNoWrite) {
		return err
	}
	caughtUp := err == nil
	if caughtUp && !n.stalled {
		silence = r.timeout // there is no second attempt, since this connection is known to work
		missing, err = r.awaitLiveWrites(n, t)
	}
	t.close()

	switch {
	case errors.Is(err, errNoWrite):
		return err
	case errors.Is(err, errSilent):
		n.setbacks++
		r.recordSilence(n, t, missing, silence, caughtUp || n.setbacks >= finalAttempts)
		// After a stall of an open stream, one more marker shows whether the system has lost the write instead.
		n.done = n.stalled && !caughtUp
	case n.marker > 0:
		n.done = true
	case errors.Is(err, ErrCompacted) && !n.resume.Now:
		r.skipAhead(n)
	}
	if !errors.Is(err, errSilent) && n.steps == steps {
		n.setbacks++
	}
	return nil
}

// markThenOpen writes a marker, and reads the stream of a node up to it. The caller must close the stream, unless the
// error is errNoWrite.
func (r *finalRead) markThenOpen(n *nodeRead, silence time.Duration) (t *tail, marker linearizability.Op, err error) {
	if marker, err = r.write(r.mark); err != nil {
		return nil, marker, err
	}
	r.markers = append(r.markers, marker.Value)
	t = r.open(n)
	return t, marker, r.awaitMarker(n, t, silence)
}

// openThenMark is like markThenOpen, for a stream that begins after the history. A client cannot tell when the node has
// set up the stream, so it writes further markers at growing intervals, and only the last one must arrive.
func (r *finalRead) openThenMark(n *nodeRead, silence time.Duration) (t *tail, marker linearizability.Op, err error) {
	if !n.begun {
		n.resume = r.ahead()
		n.resume.Final = true
	}
	t = r.open(n)
	// A marker is noted before it is sent, since its event may overtake the response.
	mark := func() request {
		next := r.mark()
		if !slices.Contains(r.markers, next.op.Value) { // the sample that write takes may have had the same value
			r.markers = append(r.markers, next.op.Value)
		}
		return next
	}
	for _, wait := range []time.Duration{r.run.system.Every, r.run.system.Timeout, silence, silence} {
		if marker, err = r.write(mark); err != nil {
			t.close()
			return nil, marker, err
		}
		if err = r.awaitMarker(n, t, wait); !errors.Is(err, errSilent) {
			break
		}
	}
	// Resuming a silent stream would read the markers from the history, and hide that it never got them itself.
	n.begun = !errors.Is(err, errSilent)
	return t, marker, err
}

// awaitMarker waits until a stream has delivered the latest marker.
func (r *finalRead) awaitMarker(n *nodeRead, t *tail, silence time.Duration) error {
	return t.await(silence, func() bool { return n.marker == len(r.markers) })
}

// write demands a write.
func (r *finalRead) write(newRequest func() request) (linearizability.Op, error) {
	sample := newRequest().op
	o, written := r.demand(sample.Kind, sample.Key, r.sending(newRequest))
	if !written {
		return o, errNoWrite
	}
	return o, nil
}

// awaitLiveWrites performs the writes that an open stream must deliver. If one does not arrive, it returns that write.
func (r *finalRead) awaitLiveWrites(n *nodeRead, t *tail) (missing linearizability.Op, err error) {
	for _, newRequest := range r.live {
		time.Sleep(r.run.system.Every) // lets the stream become idle
		before := n.position
		o, err := r.write(newRequest)
		if err != nil {
			return o, err
		}
		// Any later item will do: it may have replaced the write, or else the checker finds a gap.
		if err := t.await(r.timeout, func() bool { return n.position > before }); err != nil {
			return o, err
		}
	}
	return linearizability.Op{}, nil
}

// recordSilence records that a stream has neither delivered a write nor failed. If that is conclusive, the stream has stalled.
func (r *finalRead) recordSilence(n *nodeRead, t *tail, write linearizability.Op, silence time.Duration, conclusive bool) {
	d := checker.Delivery{Stream: t.stream}
	mayBeDown := slices.Contains(r.run.system.Allow.Union(r.run.c.Allow).Down, n.node)
	unhealthy := !r.run.world.Node(n.node).Running() || r.run.health(n.node).Failures > 0 // see comeback.addNodeGaps
	if conclusive && !n.stalled && !mayBeDown && !unhealthy {
		n.stalled = true
		d.Missing = &checker.Item{Key: write.Key, Value: write.Value}
	}
	t.reader.record(d, fmt.Errorf("silent for %v, although %s was acknowledged at %.3f s, after all faults had ended%s",
		silence, checker.DescribeRequest(write), write.Return.Seconds(), checker.SettleHint))
	r.noteFailure(n)
}

// noteFailure notes the last operation of the history as the failure of a node.
func (r *finalRead) noteFailure(n *nodeRead) {
	history := r.run.result.History
	r.failures[n.node] = history[len(history)-1]
}

// skipAhead halves the history that remains to be read, since the node has discarded its beginning. The checker decides
// whether the node was allowed to.
func (r *finalRead) skipAhead(n *nodeRead) {
	if n.resume.From < r.end { // this is progress, unlike a pursuit of the markers
		n.steps++
	}
	n.resume.From += max(1, (r.latest()+1-n.resume.From)/2) // no further than the next marker
}

// A tail is an open stream of a final read.
type tail struct {
	reader   reader
	stream   checker.Stream
	advanced chan struct{} // receives after the stream has made progress
	ended    chan struct{}
	err      error // why the stream has ended
	close    func()
}

// open resumes the stream of a node on a new connection. The caller must close the result.
func (r *finalRead) open(n *nodeRead) *tail {
	t := &tail{reader: reader{session: r.session, source: r.source, node: n.node}, stream: r.run.newStream(n.resume),
		advanced: make(chan struct{}, 1), ended: make(chan struct{})}
	r.client.At = n.node
	conn, closeConn, err := r.connectForStreams(r.client)
	if err != nil {
		t.err = fmt.Errorf("connect: %w", err)
		t.reader.record(checker.Delivery{Stream: t.stream}, t.err)
		r.noteFailure(n)
		t.close = func() {}
		close(t.ended)
		return t
	}
	t.reader.conn = conn
	ctx, cancel := context.WithCancel(r.ctx)
	t.close = func() {
		cancel()
		<-t.ended
		closeConn()
	}
	go func() {
		defer close(t.ended)
		n.resume, t.err = t.reader.read(ctx, t.stream, func(d *checker.Detail) { r.receive(n, t, d) })
		if t.err != nil {
			r.noteFailure(n)
		}
	}()
	return t
}

// receive notes a response of a node's stream.
func (r *finalRead) receive(n *nodeRead, t *tail, d *checker.Detail) {
	before := n.position
	for _, item := range d.Delivery.Items {
		n.position = max(n.position, item.Position)
		if i := slices.Index(r.markers, item.Value); i >= 0 {
			n.marker = max(n.marker, i+1)
			d.Complete = true
		}
	}
	if n.position == before || n.steps >= r.maxSteps {
		return
	}
	n.steps++
	select {
	case t.advanced <- struct{}{}:
	default:
	}
}

// await waits until arrived reports true. It returns errSilent if the stream makes no progress for a time, or else the
// error that has ended the stream.
func (t *tail) await(silence time.Duration, arrived func() bool) error {
	for !arrived() {
		var err error
		select {
		case <-t.advanced:
		case <-t.ended:
			err = t.err
		case <-time.After(silence):
			err = errSilent
		}
		if err != nil && !arrived() {
			return err
		}
	}
	return nil
}
