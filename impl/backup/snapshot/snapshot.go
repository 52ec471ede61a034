// Package snapshot converts between the replicated state and Consul's snapshot format, and compares
// states. Tribune and Consul can restore each other's snapshots.
//
// The file state.bin of an archive has this layout:
//
//	msgpack map    header
//	repeated:
//	  1 byte       record type
//	  msgpack      record
//
// Structs are maps with the Go field names as keys; the types of package api have Consul's field names.
// Consul refuses unknown record types but ignores unknown keys, so Tribune adds its own data
// under additional keys.
package snapshot

import (
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"tribune/impl/backup/archive"
	"tribune/impl/base/system"
	"tribune/impl/fsm"
	"tribune/impl/store"
)

// Snapshot is the state of a cluster at one index.
type Snapshot struct {
	Meta  archive.Meta
	State *fsm.State

	// FromConsul reports whether Consul wrote the snapshot.
	FromConsul bool
	// Omitted counts, by description, the unsupported, invalid or incomplete data that Read skipped. Consul's
	// internal metadata is not counted.
	Omitted map[string]int
}

// New returns a snapshot of the state that tx sees, labeled with the given state index and raft term.
func New(tx *store.Txn, index, term uint64) (*Snapshot, error) {
	state, err := fsm.Export(tx)
	if err != nil {
		return nil, err
	}
	id := fmt.Sprintf("%d-%d-%d", term, index, time.Now().UnixMilli())
	return &Snapshot{Meta: archive.Meta{Version: 1, ID: id, Index: index, Term: term}, State: state}, nil
}

// Omissions returns the content of Omitted as sorted lines.
func (s *Snapshot) Omissions() []string {
	var lines []string
	for _, description := range slices.Sorted(maps.Keys(s.Omitted)) {
		lines = append(lines, fmt.Sprintf("%s: %d", description, s.Omitted[description]))
	}
	return lines
}

// Load is like Read, but also verifies that a server can restore the snapshot, by loading it into a store.
func Load(source archive.Source) (*Snapshot, error) {
	s, err := Read(source)
	if err != nil {
		return nil, err
	}
	trial := *s.State
	trial.KV.Entries = nil // there may be many, and any that Read accepts can be stored
	if _, err := trial.Load(); err != nil {
		return nil, fmt.Errorf("the snapshot cannot be loaded: %w", err)
	}
	return s, nil
}

// UnverifiedSuffix is the suffix of the temporary file that SaveFile writes and verifies.
const UnverifiedSuffix = ".unverified"

// SaveFile stores the archive that write produces. The file is renamed to name only after it is durable
// and has passed verify, so an incomplete archive never replaces an earlier backup.
func SaveFile(name string, write func(io.Writer) error, verify func(archive.Source) error) error {
	temp := name + UnverifiedSuffix
	f, err := os.OpenFile(temp, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	defer os.Remove(temp) // fails after the rename
	defer f.Close()
	if err := write(f); err != nil {
		return err
	}
	if err := f.Sync(); err != nil {
		return err
	}
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return err
	}
	if err := verify(archive.Stream(f)); err != nil {
		return fmt.Errorf("verify %s: %w", temp, err)
	}
	if err := f.Close(); err != nil {
		return err
	}
	if err := system.Rename(temp, name); err != nil {
		return err
	}
	return system.SyncDir(filepath.Dir(name))
}

// Verify checks the hashes of a snapshot and the framing of its records. It holds one record in memory at a time.
func Verify(source archive.Source) error {
	_, err := Scan(source, func(Record) error { return nil })
	return err
}
