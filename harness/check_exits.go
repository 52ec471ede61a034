package harness

import (
	"cmp"
	"fmt"
	"log/slog"
	"maps"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"tribune/internal/text"
	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

// A supervisor hides a process that exits with an error, and starts properly the next time. But many programs exit by design when
// their disk fails, or when a peer is not ready or still holds their lease, which may be long after any fault. So an exit is a
// problem only if the node depends on no other process, and no fault explains it. All other exits are only counted.

// A life is the time from the start of a process to its End.
type life struct {
	start time.Duration
	end   End
	// wasOutOfSpace reports whether a node had run out of space by then, which System.Disk.Capacity does without any fault.
	wasOutOfSpace bool
}

func (e End) isPanic() bool { return strings.HasPrefix(e.Text, panicPrefix) }

// observeFullDisks keeps r.outOfSpace up to date, if the disks have a capacity.
func (r *run) observeFullDisks() {
	if r.system.Disk.Capacity == 0 {
		return
	}
	r.world.Observe(slog.LevelInfo, func(e trace.Event) {
		isFull := e.Kind == trace.DiskFail && strings.Contains(e.Text, syscall.ENOSPC.Error())
		r.outOfSpace = r.outOfSpace || isFull
	})
}

// unexplainedExits returns the exits that are problems.
func (r *run) unexplainedExits() (exits []End) {
	if !r.nodesAreAlone() {
		return nil
	}
	faults := r.nemesis.Log()
	for _, l := range r.lives {
		isExplained := slices.ContainsFunc(faults, func(f nemesis.FaultRecord) bool { return r.system.mayExplain(f, l) })
		if !isExplained && !l.wasOutOfSpace && !l.end.Stopped && !l.end.isPanic() {
			exits = append(exits, l.end)
		}
	}
	return exits
}

// nodesAreAlone reports whether no process of the system depends on another.
func (r *run) nodesAreAlone() bool {
	s := r.system
	if len(s.processes()) == 1 {
		return true
	}
	allServe := len(s.serving()) == len(s.processes())
	return allServe && s.isolated && len(s.Agree) == 0 && !r.nodesTalk
}

// mayExplain reports whether a fault may have caused the end of a process.
func (s System) mayExplain(f nemesis.FaultRecord, l life) bool {
	if f.At > l.end.At {
		return false
	}
	if f.Until > l.start {
		return true
	}
	// These effects end with their fault, or leave only what any crash may leave.
	const passing = nemesis.DisturbsNetwork | nemesis.ReachesClients | nemesis.BlocksProcess |
		nemesis.EndsProcess | nemesis.ShutsDown | nemesis.LosesUnsynced
	isAction := slices.ContainsFunc(s.Actions, func(a Action) bool { return a.Name == f.Kind })
	changesRelease := f.Kind == nemesis.Upgrade || f.Kind == nemesis.Downgrade
	return !f.Effects.Only(passing) || isAction || changesRelease
}

// checkExits adds the problems for unexplained exits.
func (r *Result) checkExits(s System) {
	if s.MayPanic || r.fails() {
		return
	}
	for _, e := range r.observed.Unexplained {
		if r.staysDown(e.Node) { // that is the concern of comeback.addNodeGaps, and of Allow.Down
			continue
		}
		p := newPanic(KindExit, e.Node, e.At, e.Text, "")
		p.Kind = KindExit + ": " + e.message()
		p.Text += "; no fault was active during the life of that process"
		p.accept = acceptLine(p.Kind)
		r.add(s.judge(p))
	}
}

// staysDown reports whether the processes of a node keep failing at the end of the run.
func (r *Result) staysDown(node string) bool {
	return slices.ContainsFunc(r.observed.Health, func(h health) bool {
		cannotStart := h.Failures > 0 && h.failsAtStart()
		return h.Node == node && (cannotStart || h.crashLoops())
	})
}

var (
	numbers   = regexp.MustCompile(`\w*[0-9]\w*`)
	timestamp = regexp.MustCompile(`^(N\b|\W)+`) // once its numbers are replaced
)

// message returns what the process said last, without the parts that differ between two exits with one cause.
func (e End) message() string {
	_, said, _ := strings.Cut(e.Text, ", after: ")
	line, _, _ := strings.Cut(cmp.Or(said, e.Text), "\n")
	line = numbers.ReplaceAllString(line, "N")
	return fmt.Sprintf("%.100s", timestamp.ReplaceAllString(line, ""))
}

// exitCounts counts the processes that have exited with an error, by End.message.
type exitCounts map[string]exitCount

type exitCount struct {
	n       int
	example End // from the run with the lowest seed, whichever ends first
	seed    uint64
}

// add counts the exits of a run. A process that SIGTERM has ended as requested has not failed.
func (all exitCounts) add(r Result) {
	for _, e := range r.Ends {
		wasTerminated := e.Stopped && strings.HasPrefix(e.Text, "signal: ")
		if wasTerminated || e.isPanic() {
			continue
		}
		message := e.message()
		count := all[message]
		if count.n == 0 || r.Case.Seed < count.seed {
			count.example, count.seed = e, r.Case.Seed
		}
		count.n++
		all[message] = count
	}
}

// maxExitMessages is the number of messages of exits that a summary shows.
const maxExitMessages = 3

// lines describes the counts. The rarest come first, since the frequent exits are those by design.
func (all exitCounts) lines() (lines []string) {
	messages := slices.SortedFunc(maps.Keys(all), func(a, b string) int {
		return cmp.Or(cmp.Compare(all[a].n, all[b].n), strings.Compare(a, b))
	})
	for _, message := range messages[:min(len(messages), maxExitMessages)] {
		lines = append(lines, all[message].String())
	}
	if more := len(messages) - maxExitMessages; more > 0 {
		lines = append(lines, "exits with "+text.Count(more, "other message"))
	}
	return lines
}

func (c exitCount) String() string {
	node := c.example.Node
	if c.example.Stopped {
		node += " (asked to stop)"
	}
	line, _, _ := strings.Cut(c.example.Text, "\n")
	return fmt.Sprintf("%s with an error, such as that of %s at %.3f s with seed %d: %s",
		text.Count(c.n, "exit"), node, c.example.At.Seconds(), c.seed, text.Shorten(line))
}
