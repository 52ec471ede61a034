package watch

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync"

	"tribune/impl/base/system"
)

// resultStore holds the index and hash of each watch's last handled result, in a file that survives restarts.
type resultStore struct {
	mu   sync.Mutex
	file string // "": no file
	seen map[string]savedResult
}

// savedResult is a result that was handled.
type savedResult struct {
	Seen
	Boot system.Boot `json:",omitzero"` // in which it was handled; releases up to 0.12.0 saved none
}

// load reads the file. After an error the store is empty.
func (r *resultStore) load() error {
	r.seen = map[string]savedResult{}
	if r.file == "" {
		return nil
	}
	b, err := os.ReadFile(r.file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if err := json.Unmarshal(b, &r.seen); err != nil {
		r.seen = map[string]savedResult{}
		return fmt.Errorf("%s is corrupt: %w", r.file, err)
	}
	if r.seen == nil { // JSON's null
		r.seen = map[string]savedResult{}
	}
	return nil
}

func (r *resultStore) last(id string) Seen {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.seen[id].Seen
}

func (r *resultStore) put(id string, s Seen, boot system.Boot) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.seen[id] = savedResult{s, boot}
	return r.save()
}

// enterBoot drops the hash of a result that was handled in another boot, since what its handler has written or set may be gone.
// A result whose boot is unknown counts as one of this boot, so that an upgrade runs no handler.
func (r *resultStore) enterBoot(id string, boot system.Boot) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	last := r.seen[id]
	if last.Hash == "" || last.Boot == boot {
		return nil
	}
	if last.Boot.Differs(boot) {
		last.Hash = ""
	}
	last.Boot = boot
	r.seen[id] = last
	return r.save()
}

// forget drops all results that are not in keep.
func (r *resultStore) forget(keep map[string]bool) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	oldLen := len(r.seen)
	for id := range r.seen {
		if !keep[id] {
			delete(r.seen, id)
		}
	}
	if len(r.seen) == oldLen {
		return nil
	}
	return r.save()
}

func (r *resultStore) save() error {
	if r.file == "" {
		return nil
	}
	b, err := json.Marshal(r.seen)
	if err != nil {
		return err
	}
	return system.ReplaceFile(r.file, append(b, '\n'))
}
