package fault_test

import (
	"errors"
	"fmt"
	"io"
	"testing"

	"tribune/impl/base/fault"
)

func TestOf(t *testing.T) {
	inner := fault.New(fault.NotLeader, "server %d is not the leader", 2)
	for _, c := range []struct {
		name string
		err  error
		want fault.Kind
		text string
	}{
		{"no error", nil, fault.Internal, ""},
		{"an error without a kind", io.EOF, fault.Internal, "EOF"},
		{"an error with a kind", inner, fault.NotLeader, "server 2 is not the leader"},
		{"wrapped by fmt", fmt.Errorf("reading: %w", inner), fault.NotLeader, "reading: server 2 is not the leader"},
		{"the outer kind wins", fault.Wrap(fault.Unknown, inner), fault.Unknown, "server 2 is not the leader"},
		{"joined", errors.Join(io.EOF, inner), fault.NotLeader, "EOF\nserver 2 is not the leader"},
		{"a plain error given a kind", fault.Wrap(fault.Denied, io.EOF), fault.Denied, "EOF"},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := fault.Of(c.err); got != c.want {
				t.Errorf("Of() = %v, want %v", got, c.want)
			}
			if c.err != nil && c.err.Error() != c.text {
				t.Errorf("Error() = %q, want %q", c.err, c.text)
			}
		})
	}
}

func TestWrap(t *testing.T) {
	if err := fault.Wrap(fault.Denied, nil); err != nil {
		t.Errorf("Wrap(nil) = %v, want nil", err)
	}
	if err := fault.Wrap(fault.Denied, io.EOF); !errors.Is(err, io.EOF) {
		t.Errorf("Wrap(Denied, io.EOF) = %v, want an error that wraps io.EOF", err)
	}
	if err := fault.New(fault.Invalid, "bad: %w", io.EOF); !errors.Is(err, io.EOF) {
		t.Errorf("New(Invalid, ..., io.EOF) = %v, want an error that wraps io.EOF", err)
	}
}

func TestKinds(t *testing.T) {
	seen := map[string]bool{}
	for k := fault.Internal; k <= fault.Later; k++ {
		if !k.Valid() || k.String() == "" || seen[k.String()] {
			t.Errorf("kind %d: valid %v, name %q; want a valid kind with a unique name", uint8(k), k.Valid(), k)
		}
		seen[k.String()] = true
	}
	if unknown := fault.Later + 1; unknown.Valid() {
		t.Errorf("%v: Valid() = true, want false", unknown)
	}
}
