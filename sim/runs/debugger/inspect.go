package debugger

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"tribune/sim/runs/snapshots"
	"tribune/sim/trace"
)

// maxSnapshots is the number of snapshots to cache, so that returning to a recent position needs no replay.
const maxSnapshots = 8

// slowReplay is the real time that a replay must exceed for its duration to be printed.
const slowReplay = time.Second

// currentSnapshot returns the state of the world at the current position.
func (s *Session) currentSnapshot(ctx context.Context) (snapshots.Snapshot, error) {
	for _, cached := range s.snapshots {
		if cached.position == s.pos {
			return cached.Snapshot, nil
		}
	}
	begin := time.Now()
	snapshot, err := s.run.Look(ctx, snapshots.Stop{Event: uint64(s.pos.event), After: s.pos.after})
	if err != nil {
		return snapshot, err
	}
	if took := time.Since(begin); took > slowReplay {
		s.note("(replayed up to here, in %v)\n", took.Round(100*time.Millisecond))
	}
	if recorded := s.run.fingerprint(snapshot.Events); recorded != snapshot.Fingerprint {
		s.note("!!! THE REPLAY DIVERGED FROM THE RECORDED RUN before event #%d:\n", snapshot.Events)
		s.note("!!! fingerprint %s, recorded %s.\n", snapshot.Fingerprint, recorded)
		s.note("!!! Either the program is not the one that made the recording, or it depends on\n" +
			"!!! something outside the simulated world.\n")
		s.diverged = true
	}
	s.snapshots = append(s.snapshots, cachedSnapshot{s.pos, snapshot})
	if len(s.snapshots) > maxSnapshots {
		s.snapshots = slices.Delete(s.snapshots, 0, 1)
	}
	return snapshot, nil
}

// node returns the state of the node named by the first word of arg, and the rest of arg.
func (s *Session) node(ctx context.Context, arg string) (n *snapshots.Node, rest string, err error) {
	name, rest, _ := strings.Cut(arg, " ")
	if !slices.Contains(s.nodes, name) {
		return nil, "", fmt.Errorf("there is no node %s; there are %s", name, strings.Join(s.nodes, " "))
	}
	snapshot, err := s.currentSnapshot(ctx)
	if err != nil {
		return nil, "", err
	}
	if n = snapshot.Node(name); n == nil {
		return nil, "", fmt.Errorf("there is no node %s yet", name)
	}
	return n, strings.TrimSpace(rest), nil
}

// Part returns a part of the state that the program of a node reports. The first word of arg names the node;
// rest is the remainder of arg.
func Part[T any](ctx context.Context, s *Session, arg, part string) (v *T, rest string, err error) {
	n, rest, err := s.node(ctx, arg)
	switch {
	case err != nil:
		return nil, "", err
	case !n.Running:
		return nil, "", fmt.Errorf("%s is not running", n.Name)
	case n.State == nil:
		return nil, "", fmt.Errorf("%s reports no state: it is a client, or has not started yet", n.Name)
	}
	if v = snapshots.Part[T](n, part); v != nil {
		return v, rest, nil
	}
	if !slices.Contains(n.Silent, part) {
		return nil, "", fmt.Errorf("%s has no %s", n.Name, part)
	}
	reason := "the query waits for a lock, a goroutine or the disk"
	switch {
	case n.Paused:
		reason = "it is paused"
	case s.justStarted(n.Name):
		reason = "it has just started"
	}
	return nil, "", fmt.Errorf("%s does not respond: %s. See goroutines %s", n.Name, reason, n.Name)
}

// fingerprint returns the fingerprint of the first n events.
func (r Run) fingerprint(n uint64) string {
	prefix := trace.NewRecording(nil, 0)
	for _, e := range r.Events[:min(n, uint64(len(r.Events)))] {
		prefix.Record(e)
	}
	return prefix.Fingerprint()
}

// ReadAll reads all events of a trace. A trace without events is an error.
func ReadAll(in io.Reader) ([]trace.Event, error) {
	var events []trace.Event
	r := trace.NewReader(in)
	for {
		e, err := r.Next()
		if errors.Is(err, io.EOF) {
			if len(events) == 0 {
				return nil, errEmpty
			}
			return events, nil
		}
		if err != nil {
			return nil, err
		}
		events = append(events, e)
	}
}

var errEmpty = errors.New("the trace is empty")
