package main

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"time"

	"tribune/sim/exercise/untested"
	"tribune/sim/explore/worker"
)

// This file defines the records that are stored in JetStream, as JSON.

// identity identifies a search. Only results of equal identities can be combined.
type identity struct{ Build, Input string }

// difference describes, for an error message, how id (the campaign's) differs from other (this process's).
func (id identity) difference(other identity) string {
	if id.Build != other.Build {
		return fmt.Sprintf("has build %.12s, and this is build %.12s", id.Build, other.Build)
	}
	return "has a different scenario, test or bounds"
}

type phase string

const (
	searching phase = "searching"
	shrinking phase = "shrinking" // the search has ended, and findings remain to be shrunk
	finished  phase = "finished"
	stopped   phase = "stopped" // the coordinator exited early; never stored, so workers wait for the next one
)

// plan holds the coordinator's instructions for the workers.
type plan struct {
	Identity identity
	Phase    phase
	Lease    time.Duration // time after which the task of an unresponsive worker is redelivered
	Shrink   time.Duration // time limit for shrinking one finding

	FirstInput string // see state.FirstInput
}

// state is what the coordinator saves atomically.
type state struct {
	Identity    identity
	Coordinator string // ID of the coordinator that last claimed the campaign
	// FirstInput is the input of the corpus entries that name none, which releases up to 0.7.0 have stored.
	FirstInput string

	Last        uint64 // the highest case number that was issued
	Outstanding ranges // the case numbers that were issued and not yet counted

	Cases   uint64
	Busy    time.Duration // the sum of the cases' wall-clock times
	Elapsed time.Duration // the total time for which coordinators have run since Identity last changed
	Causes  []cause       // in the order of discovery

	Shared untested.Shared // the gaps that all counted cases have
}

// corpusEntry is a case of the corpus. It has the settings and checks of the input from which it was generated, so
// only a search of that input may vary it.
type corpusEntry struct {
	worker.Entry
	Input string
}

// cause counts the cases that failed with the same cause as a finding.
type cause struct {
	Finding string // the finding's id
	Cases   uint64
}

// finding is the first case that failed with a cause.
type finding struct {
	Identity identity
	Number   uint64
	worker.Failure
	Shrunk *worker.Shrunk `json:",omitempty"`
}

// id returns a hash of the search's identity and the cause, so failures with the same cause share a finding.
func (f finding) id() string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %s %s", f.Identity.Build, f.Identity.Input, f.Cause))
	return fmt.Sprintf("%x", sum[:6])
}

func (f finding) shrinkable() bool { return f.Shrunk == nil && !f.Diverged }

// result is a worker's report of a case, or of a finding that it shrank.
type result struct {
	Identity identity
	Worker   string

	Number uint64        `json:",omitempty"`
	Took   time.Duration `json:",omitempty"`
	worker.Result

	Finding string         `json:",omitempty"`
	Shrunk  *worker.Shrunk `json:",omitempty"`
}

// truncated returns r without its corpus entry, its gaps and the texts of its cases, and with a cause of at most 1000 bytes.
// Treating an oversized result as an error would stop every worker to which the task is redelivered.
func (r result) truncated() result {
	const note = "the case is too large for max_payload of NATS"
	r.Entry = nil
	r.Gaps = nil
	if f := r.Failure; f != nil {
		r.Failure = &worker.Failure{
			Cause: f.Cause[:min(len(f.Cause), 1000)], Case: "# " + note, Command: f.Command, Diverged: f.Diverged,
		}
	}
	if r.Shrunk != nil {
		r.Shrunk = &worker.Shrunk{Description: "not shrunk: " + note}
	}
	return r
}

type record interface {
	plan | state | finding | result | corpusEntry
}

func encode[R record](r R) []byte {
	data, err := json.Marshal(r)
	if err != nil {
		panic(err) // JSON can encode every field of a record
	}
	return data
}

func decode[R record](data []byte) (r R, err error) {
	if err := json.Unmarshal(data, &r); err != nil {
		return r, fatalError{fmt.Errorf("decode a stored %T: %w", r, err)}
	}
	return r, nil
}
