package mismatch

import (
	"errors"
	"io"
	"testing"
)

func TestContextJoinsItsHalf(t *testing.T) {
	inner := Got("%q", "have 1, want 2").Want("three")
	err := In(As(inner, "at the leader"), "at %s", "s2")
	const got, want = `at s2: "have 1, want 2"`, "three, as at the leader"
	if e, found := errors.AsType[*Error](err); !found || e.Got != got || e.Want != want || !errors.Is(err, inner) {
		t.Errorf("In(As(%v)) = %#v, want it wrapped, with the halves %q and %q", inner, err, got, want)
	}
}

func TestOtherErrors(t *testing.T) {
	if err := In(As(nil, "before"), "at s2"); err != nil {
		t.Errorf("In(As(nil)) = %v, want nil", err)
	}
	if err := In(As(io.EOF, "before"), "at s2"); !errors.Is(err, io.EOF) || err.Error() != "at s2: EOF" {
		t.Errorf("In(As(io.EOF)) = %v, want it wrapped as \"at s2: EOF\"", err)
	}
}
