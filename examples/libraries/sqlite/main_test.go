package main

import (
	"testing"

	"tribune/examples/values/client"
	"tribune/harness"
	"tribune/sim"
)

func TestMain(m *testing.M) { systems().Main(m) }

func journalModes() []string { return []string{"delete", "wal"} }

func systems() harness.Systems {
	all := harness.Systems{"transactions": {Workload: harness.SQL{
		Driver:    "sqlite",
		Source:    "{dir}/test.db?_pragma=journal_mode(wal)&_pragma=synchronous(full)&_pragma=busy_timeout(500)",
		Isolation: harness.Serializable,
	}}}
	for _, mode := range journalModes() {
		all[mode] = client.Independent([]string{"a", "b"}, func(string) sim.Main {
			return sim.Main{Func: main, Args: []string{"-journal", mode}, Dir: "/data"}
		})
	}
	return all
}

func TestStoredValuesAreNotLost(t *testing.T) {
	for _, mode := range journalModes() {
		t.Run(mode, func(t *testing.T) { client.Holds(t, systems(), mode, 10) })
	}
}

func TestTransactionsAreSerializable(t *testing.T) { client.Holds(t, systems(), "transactions", 10) }
