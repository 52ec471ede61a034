package migrate_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"tribune/impl/cli/migrate"
	"tribune/internal/testenv"
)

func TestLongReadDataDir(t *testing.T) {
	testenv.Long(t)
	for _, tt := range []struct {
		name, wantID     string
		wantLaterEntries uint64
	}{
		{"server-wal", "2-84-1797705344349", 123 - 84},
		{"server-boltdb", "3-117-1797705787393", 146 - 117},
	} {
		dir := t.TempDir()
		unpack := exec.Command("tar", "-xzf", "testdata/consul-1.21.4-"+tt.name+".tar.gz", "-C", dir, "--strip-components=1")
		if out, err := unpack.CombinedOutput(); err != nil {
			t.Fatalf("%v: %v\n%s", unpack, err, out)
		}
		s, laterEntries, err := migrate.ReadDataDir(dir)
		if err != nil {
			t.Fatalf("ReadDataDir(%s): %v", tt.name, err)
		}
		if _, err := s.State.Load(); err != nil || s.Meta.ID != tt.wantID || laterEntries != tt.wantLaterEntries {
			t.Errorf("ReadDataDir(%s) = snapshot %s (Load: %v) and %d later entries, want %s and %d",
				tt.name, s.Meta.ID, err, laterEntries, tt.wantID, tt.wantLaterEntries)
		}

		state := filepath.Join(dir, "raft/snapshots", tt.wantID, "state.bin")
		if err := os.WriteFile(state, make([]byte, s.Meta.Size), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, _, err := migrate.ReadDataDir(dir); !strings.Contains(fmt.Sprint(err), "is damaged") {
			t.Errorf("ReadDataDir(%s) with an overwritten state: error = %v, want %q", tt.name, err, "is damaged")
		}
	}
}
