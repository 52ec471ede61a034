package local

import (
	"os"
	"slices"
	"sync"
	"time"
)

// A file is named after the exact spelling of its ID, as Consul and earlier releases expect. So one service or check can have
// several files: after a crash while its spelling changed, or from releases up to 0.14.0, which told the spellings apart.
// The latest file counts. The others stay until the next registration or removal, which deletes them all.

// spellings has the spellings under which each ID may have a file. The zero value is empty.
type spellings struct {
	mu   sync.Mutex
	byID map[savedID][]string // the latest last
}

type savedID struct {
	dir string
	key key
}

// add records that a file may exist, and returns the other spellings of its ID.
func (s *spellings) add(dir, id string) (others []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byID == nil {
		s.byID = map[savedID][]string{}
	}
	k := savedID{dir, keyOf(id)}
	others = without(s.byID[k], id)
	s.byID[k] = append(slices.Clone(others), id)
	return others
}

// forget records that a file is gone for good.
func (s *spellings) forget(dir, id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	k := savedID{dir, keyOf(id)}
	if rest := without(s.byID[k], id); len(rest) > 0 {
		s.byID[k] = rest
	} else {
		delete(s.byID, k)
	}
}

// of returns the given IDs with their other spellings. The latest comes last, so that an interrupted removal revives no earlier file.
func (s *spellings) of(dir string, ids ...string) (all []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, id := range ids {
		known := s.byID[savedID{dir, keyOf(id)}]
		if !slices.Contains(known, id) {
			all = append(all, id)
		}
		all = append(all, known...)
	}
	return all
}

func without(ids []string, id string) []string {
	return slices.DeleteFunc(slices.Clone(ids), func(other string) bool { return other == id })
}

// putLatestFirst orders the records of a directory such that, among the spellings of one ID, the latest file comes first.
func putLatestFirst[Record any](f files, dir string, records []Record, idOf func(*Record) string) {
	modified := func(i int) time.Time {
		info, err := os.Stat(f.file(dir, idOf(&records[i])))
		if err != nil {
			return time.Time{} // it has just been read, and either file is better than none
		}
		return info.ModTime()
	}
	positions := map[key][]int{}
	for i := range records {
		k := keyOf(idOf(&records[i]))
		for _, earlier := range positions[k] {
			if modified(i).After(modified(earlier)) {
				records[i], records[earlier] = records[earlier], records[i]
			}
		}
		positions[k] = append(positions[k], i)
	}
}
