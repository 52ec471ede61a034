package gotest

import (
	"context"
	"errors"
	"fmt"
	"io"

	"tribune/cmd/simctl/internal/testbed"
	"tribune/sim/runs/debugger"
	"tribune/sim/runs/snapshots"
	"tribune/sim/trace"
)

// debugTurns returns a session that steps through the turns of an explanation, from its first decision on. The turns
// appear among the recorded events, as operations.
func (r *Recording) debugTurns(recorded []trace.Event, out io.Writer) (*debugger.Session, error) {
	type moment struct {
		snapshots.Stop        // among the recorded events
		work           uint64 // for a turn
	}
	var events []trace.Event
	var moments []moment
	turns, start := r.explanation.Turns, 0
	for i, e := range recorded {
		events, moments = append(events, e), append(moments, moment{Stop: snapshots.Stop{Event: uint64(i)}})
		for ; len(turns) > 0 && (i == len(recorded)-1 || turns[0].At <= recorded[i+1].At); turns = turns[1:] {
			t := turns[0]
			if start == 0 && (t.Decisive() || len(turns) == 1) {
				start = len(events)
			}
			events = append(events, trace.Event{At: t.At, Node: testbed.Node, Kind: trace.Op, Text: t.String()})
			moments = append(moments, moment{snapshots.Stop{Event: uint64(i), After: t.At - e.At}, t.Work})
		}
	}
	replay := func(ctx context.Context, at snapshots.Stop) (snapshots.Snapshot, error) {
		m, spec := moments[at.Event], r.outcome.spec
		if m.After += at.After; at.After == 0 {
			spec.Steer.PauseAt = m.work
		}
		snapshot, err := r.look(ctx, spec, m.Stop)
		// The session compares fingerprints too, but its events include the turns. Those after a pause may differ.
		if n := min(int(snapshot.Events), len(recorded)); m.work != 0 || fingerprint(recorded[:n]) == snapshot.Fingerprint {
			snapshot.Events, snapshot.Fingerprint = 0, fingerprint(nil)
		}
		return snapshot, err
	}
	session := debugger.New(debugger.Run{Events: events, Look: replay}, debugger.Program{}, out)
	if start == 0 {
		return session, nil
	}
	ctx := context.Background() // these commands replay nothing
	return session, errors.Join(session.Do(ctx, "filter kind=op"), session.Do(ctx, fmt.Sprint("goto #", start)))
}

func fingerprint(events []trace.Event) string {
	r := trace.NewRecording(nil, 0)
	for _, e := range events {
		r.Record(e)
	}
	return r.Fingerprint()
}
