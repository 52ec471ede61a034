package commands

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/internal/userfile"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/search"
	"tribune/scenarios/spec"
)

// corpus is a file of cases that reached new states, one on each line. The next exploration of the same
// scenario begins with them.
type corpus struct{ file *os.File }

// corpusEntry is a line of a corpus.
type corpusEntry struct {
	Case    string   // in the format of a scenario file
	Reached []string // the states that the case reached, except basic blocks
	Of      string   `json:",omitempty"` // the scenario that was explored, if the case has another name
	Input   string   `json:",omitempty"` // the digest of that scenario; releases up to 0.7.0 wrote none
}

// scenarioDigest identifies the content of a scenario, apart from comments and layout.
func scenarioDigest(s spec.Scenario) string {
	return fmt.Sprintf("%x", sha256.Sum256(format.Write(s, "")))
}

// generates reports whether a scenario gives the case c for the seed of c.
func generates(scenario, c spec.Scenario) bool {
	fresh := search.Subject{From: scenario}.Fresh(c.Seed)
	return scenarioDigest(fresh) == scenarioDigest(c)
}

// openCorpus opens a corpus, and creates it if necessary. It removes an incomplete last entry, left by a full disk
// or a crash, and reports whether it did; the entry would be unreadable, and would corrupt the next one appended.
func openCorpus(name string) (c *corpus, removed bool, err error) {
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return nil, false, err
	}
	all, err := userfile.ReadLarge(f, "the file", "a corpus", beginsLikeEntry)
	completeLen := bytes.LastIndexByte(all, '\n') + 1
	switch last := all[completeLen:]; {
	case err != nil:
		err = fmt.Errorf("%w: %w", cmdline.ErrInput, err)
	case len(last) == 0:
	case !beginsLikeEntry(all) || !beginsLikeEntry(last):
		err = fmt.Errorf("%w: the file has text that is not a corpus entry; give a corpus or a new file", cmdline.ErrInput)
	case json.Valid(last):
		_, err = f.WriteString("\n")
	default:
		removed = true
		err = f.Truncate(int64(completeLen))
	}
	if err == nil {
		_, err = f.Seek(0, io.SeekStart)
	}
	if err != nil {
		return nil, removed, errors.Join(fmt.Errorf("the corpus %s: %w", name, err), f.Close())
	}
	return &corpus{f}, removed, nil
}

// beginsLikeEntry reports whether text can be the beginning of a line of a corpus.
func beginsLikeEntry(text []byte) bool {
	const start = `{"Case":`
	return bytes.HasPrefix([]byte(start), text[:min(len(text), len(start))])
}

// read calls add with each case of a scenario and the states that it reached. It skips the cases that may come from
// another version of the scenario, since they have that version's settings and checks.
func (c *corpus) read(scenario spec.Scenario, add func(s spec.Scenario, reached []string)) (skipped int, err error) {
	input := scenarioDigest(scenario)
	decoder := json.NewDecoder(c.file)
	for n := 1; decoder.More(); n++ {
		position := fmt.Sprintf("%s, case %d", c.file.Name(), n)
		var entry corpusEntry
		if err := decoder.Decode(&entry); err != nil {
			return 0, fmt.Errorf("%w: %s: %w", cmdline.ErrInput, position, err)
		}
		s, err := format.Parse(position, []byte(entry.Case))
		if err != nil {
			return 0, fmt.Errorf("%w: %w", cmdline.ErrInput, err)
		}
		if cmp.Or(entry.Of, s.Name) != scenario.Name {
			continue
		}
		if entry.Input == input || generates(scenario, *s) {
			add(*s, entry.Reached)
		} else {
			skipped++
		}
	}
	return skipped, nil
}

// add appends a case of the exploration of a scenario.
func (c *corpus) add(scenario, s spec.Scenario, reached []string) error {
	entry := corpusEntry{Case: string(format.Write(s, "")), Reached: reached, Input: scenarioDigest(scenario)}
	if s.Name != scenario.Name {
		entry.Of = scenario.Name
	}
	line, err := json.Marshal(entry)
	if err == nil {
		_, err = c.file.Write(append(line, '\n'))
	}
	if err != nil {
		return fmt.Errorf("saving a case to the corpus: %w", err)
	}
	return nil
}
