package local

import (
	"encoding/json"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"tribune/impl/base/system"
	"tribune/internal/text"
)

// Releases up to 0.12.0 ignored a saved check that could not run, and kept its file. Such a check may have been replaced long ago,
// and its placeholder (failed.go) would take a healthy service out of DNS at the upgrade. So the first start of a later release
// lists every saved check that does not run then, unless a loaded service is left without one. Each stays ignored until it has
// run, or has been registered again.

// ignoredFile, in Config.Dir, has the IDs of these checks in JSON. It is written even if there are none, to mark the first start.
const ignoredFile = "ignored-checks.json"

// loadIgnored reads the list. At the first start, or if the list is unreadable, it makes one from the checks that fail. The checks in
// fromStrays stay listed although they run, since their own files may still fail. The caller holds changeMu.
func (s *State) loadIgnored(failed []failedCheck, fromStrays []string) {
	name := filepath.Join(s.files.dir, ignoredFile)
	b, err := text.ReadFile(name)
	maySucceedLater := errors.Is(err, syscall.EIO)
	if err == nil {
		err = json.Unmarshal(b, &s.ignored)
	}
	if err != nil {
		if !errors.Is(err, fs.ErrNotExist) {
			s.log.Warn("could not read the list of ignored checks; making a new one", "file", name, "error", err)
		}
		s.ignored = nil // Unmarshal may have set a part
		for _, f := range failed {
			if s.mayBeAbandoned(f) {
				s.ignored = append(s.ignored, f.CheckID)
			}
		}
		if !maySucceedLater { // the new list may have checks that failed only after the first start
			s.saveIgnored()
		}
		return
	}
	for _, c := range s.allChecks() {
		if !c.fromConfig && !slices.Contains(fromStrays, c.CheckID) {
			s.stopIgnoring(c.CheckID)
		}
	}
}

// mayBeAbandoned reports whether the site may have done without a check for long. That is not so if Consul has run it until
// now, or if its service is loaded and has no other.
func (s *State) mayBeAbandoned(f failedCheck) bool {
	ranUnderConsul := s.config.ReplacesConsul || s.config.NewDir && f.byConsul
	if f.CheckID == "" || ranUnderConsul {
		return false
	}
	if f.dormant {
		return true
	}
	if f.ServiceID == "" {
		return true // the node has serfHealth
	}
	return slices.ContainsFunc(s.activeChecks(f.ServiceID), func(c *check) bool { return c.probe != nil })
}

func (s *State) isIgnored(id string) bool {
	return slices.ContainsFunc(s.ignored, func(listed string) bool { return s.isSameCheck(listed, id) })
}

// isSameCheck reports whether two IDs stand for one file, which may have been readable at one start and not at another.
func (s *State) isSameCheck(a, b string) bool {
	return a == b || s.standsFor(a, b) || s.standsFor(b, a)
}

// standsFor reports whether unknown is the ID that a check gets while its file is unreadable.
func (s *State) standsFor(unknown, id string) bool {
	if !strings.HasPrefix(unknown, unknownCheckPrefix) {
		return false // without the cost of a hash
	}
	return unknown == unknownCheckID(s.files.file(checksDir, id)) || unknown == unknownCheckID(s.files.legacyFile(checksDir, id))
}

// stopIgnoring removes a check from the list, so that its next failure counts. The caller holds changeMu.
func (s *State) stopIgnoring(id string) {
	if s.isIgnored(id) {
		s.ignored = slices.DeleteFunc(s.ignored, func(listed string) bool { return s.isSameCheck(listed, id) })
		s.saveIgnored()
	}
}

// saveIgnored only logs a failure: the agent must start on a full disk too.
func (s *State) saveIgnored() {
	b, _ := json.Marshal(append([]string{}, s.ignored...)) // strings always encode; the copy avoids "null"
	if err := system.SaveFile(filepath.Join(s.files.dir, ignoredFile), append(b, '\n')); err != nil {
		s.log.Warn("could not save the list of ignored checks", "error", err)
	}
}
