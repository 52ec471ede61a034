package harness

import (
	"testing"

	"tribune/sim/nemesis"
)

func TestBoltHintNeedsBoltAndAPowerFailure(t *testing.T) {
	for _, test := range []struct {
		fault, function string
		want            int
	}{{"power", "bbolt.fdatasync", 1}, {"kill", "bbolt.fdatasync", 0}, {"power", "main.save", 0}} {
		r := Result{Faults: []nemesis.FaultRecord{{Kind: test.fault}}, Kills: []Kill{{Files: []string{"sync /db, in " + test.function}}}}
		if got := r.libraryNotes(); len(got) != test.want {
			t.Errorf("libraryNotes() after %s in %s = %q, want %d", test.fault, test.function, got, test.want)
		}
	}
}
