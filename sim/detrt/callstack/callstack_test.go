package callstack_test

import (
	"regexp"
	"testing"

	"tribune/sim/detrt/callstack"
)

type store struct{ stack callstack.Stack }

func (s *store) inlined() { s.save() }

//go:noinline
func (s *store) save() { s.stack = callstack.Capture() }

// embedding has the method save through a generated wrapper.
type embedding struct {
	_ int
	*store
}

//go:noinline
func viaInterface(s interface{ save() }) { s.save() }

//go:noinline
func deferred(s *store) { defer s.save() }

// With the patched runtime, as under make test, Capture follows frame pointers. The text must be the same with both.
func TestStringNamesProgramFunctions(t *testing.T) {
	const at = ` \(callstack_test\.go:\d+\), from `
	for _, c := range []struct {
		call   func(*store)
		caller string
	}{
		{func(s *store) { s.inlined() }, `\(\*store\)\.inlined`},
		{func(s *store) { viaInterface(embedding{store: s}) }, `viaInterface`},
		{func(s *store) { deferred(s) }, `deferred`},
	} {
		var s store
		c.call(&s)
		want := `^callstack_test\.\(\*store\)\.save` + at + `callstack_test\.` + c.caller + at + `callstack_test\.TestString`
		if got := s.stack.String(); !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("Capture().String() = %q, want a match of %s", got, want)
		}
	}
}
