package consensus_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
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
