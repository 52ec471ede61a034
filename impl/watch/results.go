package watch

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync"

	"tribune/impl/system"
)

// resultStore holds the last results of handlers, in a file that survives restarts.
type resultStore struct {
	mu   sync.Mutex
	file string // "": no file
	seen map[string]Seen
}

// load reads the file. After an error the store is empty.
func (m *resultStore) load() error {
	m.seen = map[string]Seen{}
	if m.file == "" {
		return nil
	}
	b, err := os.ReadFile(m.file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if err := json.Unmarshal(b, &m.seen); err != nil {
		m.seen = map[string]Seen{}
		return fmt.Errorf("%s is corrupt: %w", m.file, err)
	}
	if m.seen == nil { // JSON's null
		m.seen = map[string]Seen{}
	}
	return nil
}

func (m *resultStore) last(id string) Seen {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.seen[id]
}

func (m *resultStore) put(id string, s Seen) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.seen[id] = s
	return m.save()
}

// forget drops all results that are not in keep.
func (m *resultStore) forget(keep map[string]bool) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	before := len(m.seen)
	for id := range m.seen {
		if !keep[id] {
			delete(m.seen, id)
		}
	}
	if len(m.seen) == before {
		return nil
	}
	return m.save()
}

func (m *resultStore) save() error {
	if m.file == "" {
		return nil
	}
	b, err := json.Marshal(m.seen)
	if err != nil {
		return err
	}
	return system.ReplaceFile(m.file, append(b, '\n'))
}
