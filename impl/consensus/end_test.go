package consensus_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tribune/impl/consensus"
)

// TestMissingEntriesAfterStop damages the last entry, which looks like an interrupted write. The
// server starts without that entry only after an operator has written peers.json.
func TestMissingEntriesAfterStop(t *testing.T) {
	dir := dirWithCommands(t, 20, false)
	damage(t, filepath.Join(dir, "wal/*.wal"), func(size int) int { return size - 12 })
	for range 2 {
		n, _, err := open(t, dir, &recordingFSM{})
		if err == nil {
			stop(t, n)
			t.Fatal("Open() succeeded, want an error")
		}
		if text := err.Error(); !strings.Contains(text, "(missing or damaged entries: 1)") ||
			!strings.Contains(text, "peers.json") {
			t.Errorf("Open() = %q, want an error about one missing entry that names peers.json", text)
		}
	}
	if err := os.WriteFile(filepath.Join(dir, "peers.json"), []byte(`[{"id": "s1", "address": "127.0.0.1:1"}]`),
		0o600); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		n, _, err := open(t, dir, &recordingFSM{})
		if err != nil {
			t.Fatal(err)
		}
		stop(t, n)
	}
}

// TestLogCutBeforeSnapshot checks that missing entries are also noticed if the log now ends before the snapshot, as
// it does after a crash during the installation of a leader's snapshot.
func TestLogCutBeforeSnapshot(t *testing.T) {
	dir := dirWithCommands(t, 20, false)
	segments, err := filepath.Glob(filepath.Join(dir, "wal/*.wal"))
	if err != nil || len(segments) != 1 {
		t.Fatalf("segments = %v, %v; want one", segments, err)
	}
	shorter, err := os.ReadFile(segments[0])
	if err != nil {
		t.Fatal(err)
	}
	n, _, err := open(t, dir, &recordingFSM{})
	if err != nil {
		t.Fatal(err)
	}
	waitForLeadership(t, n)
	apply(t, n, 20, 30)
	if err := n.Snapshot(); err != nil {
		t.Fatal(err)
	}
	apply(t, n, 30, 35)
	stop(t, n)
	if err := os.WriteFile(segments[0], shorter, 0o600); err != nil {
		t.Fatal(err)
	}

	if disk, err := consensus.Inspect(dir, nil); err != nil || !disk.Incomplete {
		t.Errorf("Inspect() = %+v, %v; want Incomplete", disk, err)
	}
	for range 2 {
		n, _, err := open(t, dir, &recordingFSM{})
		if err == nil {
			stop(t, n)
		}
		if err == nil || !strings.Contains(err.Error(), "(missing or damaged entries: 5)") {
			t.Fatalf("Open() = %v, want an error about five missing entries", err)
		}
	}
}
