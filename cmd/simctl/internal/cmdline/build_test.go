package cmdline

import (
	"errors"
	"strings"
	"testing"

	"tribune/scenarios/spec"
)

func TestScenariosOfDifferentRevisionsAreNamed(t *testing.T) {
	upgrade := func(name, from string) *spec.Scenario {
		s := &spec.Scenario{Name: name}
		s.Upgrade.From = from
		return s
	}
	all := []*spec.Scenario{upgrade("a", "0.7.0"), upgrade("plain", ""), upgrade("b", "0.7.0"), upgrade("c", "0.6.0")}
	if got, err := earlierRelease(all[:3]); got != "0.7.0" || err != nil {
		t.Errorf("earlierRelease(a, plain, b) = %q, %v; want 0.7.0", got, err)
	}
	const want = "(from 0.6.0: c; from 0.7.0: a, b)"
	if _, err := earlierRelease(all); !errors.Is(err, ErrInput) || !strings.Contains(err.Error(), want) {
		t.Errorf("earlierRelease(a, plain, b, c) = %v, want an error of input with %q", err, want)
	}
}
