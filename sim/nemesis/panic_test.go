package nemesis_test

import (
	"bytes"
	"encoding/binary"
	"strings"
	"testing"
	"time"

	"tribune/sim/launch"
	"tribune/sim/nemesis"
	"tribune/sim/simnet"
)

// panicCases are test cases in which a fault or a network rule panics. Each name is expected in the first line of
// stderr.
func panicCases() map[string]testCase {
	return map[string]testCase{
		"the fault broken panics: no such file": {
			faults: []nemesis.Fault{{Kind: "broken", At: nemesis.Duration{Duration: time.Second}}},
		},
		"the network rule broken for a packet from ": {program: sendDatagrams, check: func(s *fixture) {
			s.Net().Add(simnet.Rule{Name: "broken", Start: func() simnet.Decide { panic("a bug") }})
			time.Sleep(time.Second)
		}},
	}
}

func TestPanicEndsRunAndNamesFaultOrRule(t *testing.T) {
	for name := range panicCases() {
		var stderr bytes.Buffer
		input := append(binary.BigEndian.AppendUint64(nil, 1), "shuffle"...)
		_, err := launch.Output(t.Context(), launch.Spec{Main: name, Input: input, Stderr: &stderr})
		first, _, _ := strings.Cut(stderr.String(), "\n")
		if err == nil || !strings.Contains(first, name) {
			t.Errorf("Output() = %v with the first line %q, want an error and a line containing %q", err, first, name)
		}
	}
}
