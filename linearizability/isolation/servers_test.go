package isolation

import (
	"compress/gzip"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"tribune/linearizability"
)

// A recordedStep is a step as an array: its action, its key, and then its value, or the end and the entries of a scan.
type recordedStep Step

func (s *recordedStep) UnmarshalJSON(data []byte) error {
	var pairs [][2]string
	if err := json.Unmarshal(data, &[]any{&s.Action, &s.Key, &s.Value, &pairs}); err != nil {
		return err
	}
	if s.Action == Scan {
		s.To, s.Value = s.Value, ""
	}
	for _, pair := range pairs {
		s.Entries = append(s.Entries, Entry{pair[0], pair[1]})
	}
	return nil
}

// loadRecorded returns a history of testdata.
func loadRecorded(t *testing.T, name string) (history []Txn) {
	t.Helper()
	file, err := os.Open(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	lines, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	outcomes := map[string]linearizability.Outcome{"committed": ok, "aborted": failed, "unknown": unknown}
	for decoder := json.NewDecoder(lines); decoder.More(); {
		var line struct {
			Client, Session int
			Call, Return    time.Duration
			Outcome         string
			Steps           []recordedStep
		}
		if err := decoder.Decode(&line); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		txn := Txn{
			ID: len(history) + 1, Client: line.Client, Session: line.Session, Outcome: outcomes[line.Outcome],
			Call: line.Call * time.Microsecond, Return: line.Return * time.Microsecond,
		}
		for _, s := range line.Steps {
			txn.Steps = append(txn.Steps, Step(s))
		}
		history = append(history, txn)
	}
	return history
}

func TestHistoriesOfRealServers(t *testing.T) {
	table, err := os.ReadFile("testdata/verdicts.tsv")
	if err != nil {
		t.Fatal(err)
	}
	levels := map[string]Level{"read-committed": ReadCommitted, "snapshot-isolation": SnapshotIsolation, "serializable": Serializable}
	verdicts := map[string]linearizability.Verdict{"valid": linearizability.Holds, "invalid": linearizability.Violated}
	histories := map[string][]Txn{}
	rows := strings.Split(strings.TrimSpace(string(table)), "\n")[1:]
	if len(rows) == 0 {
		t.Fatal("verdicts.tsv has no rows")
	}
	for _, row := range rows {
		fields := strings.Split(row, "\t")
		name, level, want := fields[0], levels[fields[1]], verdicts[fields[2]]
		if histories[name] == nil {
			histories[name] = loadRecorded(t, name)
		}
		for order := RealTime; order <= AnyOrder; order++ {
			rules := Rules{level, order}
			if got := mustCheck(t, histories[name], rules); got.Verdict != want {
				t.Errorf("Check(%s, %+v) = %s, want %s\n%s", name, rules, got.Verdict, want, firstText(got))
			}
		}
	}
}
