package format_test

import (
	"strings"
	"testing"

	"tribune/scenarios/plan/format"
	"tribune/scenarios/spec"
)

func TestOlderKeys(t *testing.T) {
	current := []string{
		"workload: {bank_clients: 2, event_senders: 3}\n", "explore: {bank_clients: [1, 4]}\n",
		"checks: {stable_leader: holds}\n",
	}
	for _, text := range []string{
		strings.Join(current, ""),
		"workload: {tellers: 2, heralds: 3}\nexplore: {Tellers: [1, 4]}\nchecks: {reigns: holds}\n",
	} {
		s, err := format.Parse("x.yaml", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if got := s.Workload.Groups; len(got) != 2 || got[spec.BankClients] != 2 {
			t.Errorf("Parse(%q): groups = %v, want two, with %s: 2", text, got, spec.BankClients)
		}
		for _, line := range current {
			if got := string(format.Write(*s, "")); !strings.Contains(got, line) {
				t.Errorf("Write(Parse(%q)) = %q, want the line %q", text, got, line)
			}
		}
	}
	for text, want := range map[string]string{
		"workload: {tellers: 2, bank_clients: 1}":       `x.yaml:1: "tellers" is an older name of "bank_clients"`,
		"checks: {reigns: holds, stable_leader: holds}": `x.yaml:1: the key "stable_leader" is given twice`,
		"workload:\n  rate: 1\n  heralds: 101":          "x.yaml:3: workload.event_senders",
	} {
		if _, err := format.Parse("x.yaml", []byte(text)); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("Parse(%q) = %v, want an error that begins with %q", text, err, want)
		}
	}
}
