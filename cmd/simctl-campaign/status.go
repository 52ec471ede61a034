package main

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"tribune/internal/progress"
	"tribune/sim/exercise/untested"
)

// status describes a campaign at one moment. Its slices are never changed.
type status struct {
	Name, Build   string
	Cases         uint64        // cases run with the current identity (build and input)
	Total         uint64        // Cases plus those of earlier identities
	Busy, Elapsed time.Duration // see state.Busy and state.Elapsed
	States        int
	Growth        []growthPoint // one for each corpus entry that reached a new state
	Findings      []group
	Untested      []untested.Gap // what no case has checked; empty if there are findings

	// The remaining fields are set only by a coordinator.
	Phase    phase
	Err      error         // the error with which the coordinator ended, unless it was interrupted
	Unshrunk int           // findings that remain to be shrunk
	Rate     float64       // cases per second since the coordinator started
	Left     time.Duration // estimated time until the limit of -for or -cases; 0: unknown or reached
	Workers  []workerStatus
}

type workerStatus struct {
	Name  string
	Cases uint64
	Last  time.Time // when its last case was counted
}

// startMessage describes whether the campaign is new or resumed.
func (s status) startMessage() string {
	switch {
	case s.Cases > 0:
		return "continuing after " + count(s.Cases, "case")
	case len(s.Growth) > 0:
		return "starting from a corpus of " + count(len(s.Growth), "case")
	}
	return "starting"
}

// summary returns the campaign's totals.
func (s status) summary() string {
	return fmt.Sprintf("%s in %v; %s reached, %s kept; %s", count(s.Cases, "case"), s.Elapsed.Round(time.Second),
		count(s.States, "state"), count(len(s.Growth), "case"), count(len(s.Findings), "finding"))
}

// UntestedHeading introduces the list s.Untested.
func (s status) UntestedHeading() string {
	return "tested too little in " + count(s.Cases, "case")
}

// line returns the progress for a terminal, usually within 80 columns.
func (s status) line() string {
	if s.Phase == shrinking {
		return fmt.Sprintf("  %s; %s left to shrink", count(s.Cases, "case"), count(s.Unshrunk, "finding"))
	}
	text := fmt.Sprintf("  %s, %.1f/s, %s; %s; %s", count(s.Cases, "case"), s.Rate, count(s.Active(), "worker"),
		count(s.States, "state"), count(len(s.Findings), "finding"))
	switch {
	case s.Unshrunk > 0: // explains why few cases are counted, or none
		text += fmt.Sprintf(", %d being shrunk", s.Unshrunk)
	case s.Left > 0:
		text += "; " + progress.About(s.Left)
	}
	return text
}

// Active returns the number of workers for which a case was counted in the last minute.
func (s status) Active() (n int) {
	for _, w := range s.Workers {
		if time.Since(w.Last) < time.Minute {
			n++
		}
	}
	return n
}

// group describes the cases that failed with one cause: the first of them (the finding) and their number.
type group struct {
	finding
	campaign string
	Cases    uint64
}

// FirstFile returns the name of the file with the case as it was found.
func (g group) FirstFile() string { return g.campaign + "-" + g.id() + ".yaml" }

// File returns the name of the file with the smallest case.
func (g group) File() string {
	if g.Shrunk == nil || g.Shrunk.Case == "" {
		return g.FirstFile()
	}
	return g.campaign + "-" + g.id() + "-small.yaml"
}

// files returns the contents of FirstFile and File, by file name.
func (g group) files() map[string]string {
	all := map[string]string{g.FirstFile(): g.Case}
	if g.File() != g.FirstFile() {
		all[g.File()] = g.Shrunk.Case
	}
	return all
}

// plainWord matches a word that needs no quoting in a shell.
var plainWord = regexp.MustCompile(`^[\w./:=+,@-]+$`)

// Replay returns the command that runs the smallest case, whose file is in dir.
func (g group) Replay(dir string) string {
	file := filepath.Join(dir, g.File())
	if strings.HasPrefix(file, "-") {
		file = "./" + file
	}
	if !plainWord.MatchString(file) {
		file = "'" + strings.ReplaceAll(file, "'", `'\''`) + "'"
	}
	return g.Command + " " + file
}
