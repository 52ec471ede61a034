package gotest

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"tribune/internal/progress"
)

func TestProgressNamesASlowTest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		s := &Suite{line: progress.New(&out)}
		s.runs.Store(3)
		p := &pkg{path: "example.com/shop"}
		stop := s.watchSlowRuns()
		s.track(p, "TestFirst", func() { time.Sleep(time.Second) })
		s.track(p, "TestSlow", func() { time.Sleep(15 * time.Second) })
		time.Sleep(time.Minute) // as during a build, which has the line to itself
		s.track(p, "TestLast", func() {})
		stop()
		const want = "1 of 3 runs, in shop: running TestSlow for 9s\n3 of 3 runs, in example.com/shop\n"
		if got := out.String(); got != want {
			t.Errorf("track() of three tests printed %q, want %q", got, want)
		}
	})
}
