package scoring

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func TestOutcomesOfGoTest(t *testing.T) {
	for _, c := range []struct {
		script  string // stands in for the test's binary
		timeout time.Duration
		want    Trial
		wantErr bool
	}{
		{script: `test "$SWITCH" = 7`, timeout: time.Hour, want: Trial{Passed: true}},
		{script: "exit 1", timeout: time.Hour, want: Trial{Violated: []string{"TestA"}}},
		{script: "sleep 3600", timeout: time.Millisecond, want: Trial{Hung: true}},
		{script: "kill -KILL $$", timeout: time.Hour, wantErr: true},
	} {
		test := GoTest{Binary: filepath.Join(t.TempDir(), "test"), Name: "TestA"}
		if err := os.WriteFile(test.Binary, []byte("#!/bin/sh\n"+c.script), 0o755); err != nil {
			t.Fatal(err)
		}
		got, err := test.run(t.Context(), "SWITCH=7", c.timeout)
		got.CPU = 0
		if !cmp.Equal(got, c.want) || (err != nil) != c.wantErr {
			t.Errorf("run(%q) = %+v, %v; want %+v, and an error: %t", c.script, got, err, c.want, c.wantErr)
		}
	}
}
