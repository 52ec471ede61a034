package sim_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"testing"
	"time"

	"tribune/netmodel"
	"tribune/sim"
	"tribune/sim/launch"
	"tribune/sim/trace"
)

// recordRun writes the trace of a world in which four nodes exchange datagrams.
func recordRun(in []byte, out io.Writer) {
	recording := trace.NewRecording(out, recentEvents)
	o := sim.Options{Seed: binary.BigEndian.Uint64(in), Model: netmodel.LAN(), Trace: recording}
	err := sim.Run(o, func(w *sim.World) { randomActivity(false)(&fixture{w, recording, io.Discard}) })
	if err := errors.Join(err, recording.Flush()); err != nil {
		panic(err)
	}
}

// stopRun runs the same world as recordRun, stops it, and writes the time, the number of events and the fingerprint.
// The input holds the seed, Stop.Event and Stop.After.
func stopRun(in []byte, out io.Writer) {
	recording := trace.NewRecording(nil, recentEvents)
	var w *sim.World
	o := sim.Options{Seed: binary.BigEndian.Uint64(in), Model: netmodel.LAN(), Trace: recording}
	o.Stop = &sim.Stop{Event: binary.BigEndian.Uint64(in[8:]), After: time.Duration(binary.BigEndian.Uint64(in[16:])),
		Do: func() {
			fmt.Fprintf(out, "%d %d %s", w.Now(), recording.Count(), w.Fingerprint())
			os.Exit(0)
		}}
	err := sim.Run(o, func(world *sim.World) {
		w = world
		randomActivity(false)(&fixture{w, recording, io.Discard})
	})
	fmt.Fprintf(out, "the run did not stop: %v", err)
}

func TestStopDoesNotChangeRunBeforeIt(t *testing.T) {
	for seed := range uint64(2) {
		input := binary.BigEndian.AppendUint64(nil, seed)
		recording, err := launch.Output(t.Context(), launch.Spec{Main: "recorded", Input: input})
		if err != nil {
			t.Fatal(err)
		}
		var events []trace.Event
		prefix := trace.NewRecording(nil, 0)
		fingerprints := []string{prefix.Fingerprint()}
		for r := trace.NewReader(bytes.NewReader(recording)); ; {
			e, err := r.Next()
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil {
				t.Fatal(err)
			}
			events = append(events, e)
			prefix.Record(e)
			fingerprints = append(fingerprints, prefix.Fingerprint())
		}
		if len(events) < 1000 {
			t.Fatalf("the recording has %d events, want at least 1000", len(events))
		}
		for i := range 12 {
			event, after := i*len(events)/13, time.Duration(i%2)*time.Millisecond
			stopInput := binary.BigEndian.AppendUint64(
				binary.BigEndian.AppendUint64(input, uint64(event)), uint64(after))
			out, err := launch.Output(t.Context(), launch.Spec{Main: "stopped", Input: stopInput})
			var now time.Duration
			var count int
			var fingerprint string
			if _, scanErr := fmt.Sscan(string(out), &now, &count, &fingerprint); err != nil || scanErr != nil {
				t.Fatalf("stop at event %d: error %v, output %q; want a time, a count and a fingerprint", event, err, out)
			}
			if want := events[event].At + after; now < want || now > want+10 {
				t.Errorf("event %d: the run stopped at %v, want %v or up to 10ns later", event, now, want)
			}
			if count <= event || count < len(events) && events[count].At <= events[event].At+after {
				t.Errorf("stop at event %d: Count() = %d, want it to include all events up to %v",
					event, count, events[event].At+after)
			}
			if fingerprint != fingerprints[count] {
				t.Errorf("seed %d, stop at event %d: fingerprint of the first %d events = %s, want %s",
					seed, event, count, fingerprint, fingerprints[count])
			}
		}
	}
}
