package harness

import (
	"cmp"
	"fmt"
	"log/slog"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"tribune/internal/text"
	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

// A supervisor hides a process that exits with an error, and starts properly the next time. But many programs exit by design when
// their disk fails, or when a peer is not ready or still holds their lease, which may be long after any fault. So an exit is a
// problem only if the run has nothing that can have caused it. Any other late exit is a doubt, which a search tests by a run without
// the disturbances. An exit that needs those is only counted: nothing tells it from a program that fails fast on purpose.

// observeFullDisks sets r.result.FullDiskAt, if the disks have a capacity. Without a fault, only that makes a disk fail.
func (r *run) observeFullDisks() {
	if r.system.Disk.Capacity == 0 {
		return
	}
	r.world.Observe(slog.LevelInfo, func(e trace.Event) {
		if e.Kind == trace.DiskFail && r.result.FullDiskAt == 0 {
			r.result.FullDiskAt = max(e.At, time.Nanosecond)
		}
	})
}

// checkExits adds the problems and the doubts of the processes that have exited with an error.
func (r *Result) checkExits(s System) {
	if s.MayPanic || r.fails() {
		return
	}
	isAlone := r.nodesAreAlone(s)
	lateEnds := r.lateEnds(s)
	for _, e := range r.Ends {
		if !r.isOwnExit(e) {
			continue
		}
		switch {
		case isAlone && !r.hasFaultFor(s, e):
			r.add(s.judge(e.problem("no fault was active during the life of that process")))
		case !slices.Contains(lateEnds, e):
		case r.wasDisturbedBy(e.At):
			if !s.judge(e.problem("")).isAccepted() {
				r.addDoubt(doubt{kind: KindExit, cause: e.rootCause(), excuse: disturbancesExcuse()})
			}
		case e == lateEnds[0]: // the later ones may be its consequences
			r.add(s.judge(e.problem("the system had been serving for longer than Settle, without any fault")))
		}
	}
}

// isOwnExit reports whether an End is an exit that nobody has asked for, and that no other check or setting is concerned with.
// A node that stays down is the concern of comeback.addNodeGaps, and of Allow.Down.
func (r *Result) isOwnExit(e End) bool {
	full := r.observed.FullDiskAt
	followsFullDisk := full > 0 && full <= e.At
	return !e.Stopped && !e.Panicked && !followsFullDisk && !r.staysDown(e.Node)
}

// lateEnds returns the processes that have failed after the system's start, in which they may have waited for each other in vain.
// It leaves out the nodes in Allow.Down, such as a standby that exits until it gets a lease.
func (r *Result) lateEnds(s System) []End {
	first := slices.IndexFunc(r.History, succeeded)
	if first < 0 {
		return nil
	}
	started := r.History[first].Return + s.Settle
	down := s.Allow.Union(r.Case.Allow).Down
	return slices.DeleteFunc(slices.Clone(r.Ends), func(e End) bool {
		return e.At <= started || e.Stopped || slices.Contains(down, e.Node)
	})
}

// wasDisturbedBy reports whether the run has had something that disturbancesExcuse removes, by some time.
func (r *Result) wasDisturbedBy(at time.Duration) bool {
	hasBegun := func(f nemesis.FaultRecord) bool { return f.At <= at }
	return r.Case.hasDisturbances() || slices.ContainsFunc(r.Faults, hasBegun)
}

// nodesAreAlone reports whether no process of the system depends on another.
func (r *Result) nodesAreAlone(s System) bool {
	if len(s.processes()) == 1 {
		return true
	}
	allServe := len(s.serving()) == len(s.processes())
	return allServe && s.isolated && len(s.Agree) == 0 && !r.observed.NodesTalk
}

// hasFaultFor reports whether a fault can have reached a process that depends on no other. If none can, its exit is a problem
// even if it needs an earlier crash, which a run without faults would not show.
func (r *Result) hasFaultFor(s System, e End) bool {
	// These effects end with their fault, or leave only what any crash may leave.
	const passing = nemesis.DisturbsNetwork | nemesis.ReachesClients | nemesis.BlocksProcess |
		nemesis.EndsProcess | nemesis.ShutsDown | nemesis.LosesUnsynced
	return slices.ContainsFunc(r.Faults, func(f nemesis.FaultRecord) bool {
		if f.At > e.At {
			return false
		}
		isAction := slices.ContainsFunc(s.Actions, func(a Action) bool { return a.Name == f.Kind })
		changesRelease := f.Kind == nemesis.Upgrade || f.Kind == nemesis.Downgrade
		return f.Until > e.Started || isAction || changesRelease || !s.effectsOf(f.Kind).Only(passing)
	})
}

// problem returns the problem of an exit, with the reason why nothing excuses it.
func (e End) problem(reason string) Problem {
	p := newPanic(KindExit, e.Node, e.At, e.Text, "")
	p.Kind = KindExit + ": " + e.message()
	p.Text += "; " + reason
	p.accept = acceptLine(p.Kind)
	return p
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

// lastWords returns what the process said last, without the parts that differ between two exits with one cause.
func (e End) lastWords() string {
	line, _, _ := strings.Cut(cmp.Or(e.Said, e.Text), "\n")
	line = numbers.ReplaceAllString(line, "N")
	return timestamp.ReplaceAllString(line, "")
}

// message returns the beginning of the last words.
func (e End) message() string { return fmt.Sprintf("%.100s", e.lastWords()) }

// rootCause returns the end of the last words, where a wrapped error has its cause. One failing disk thus gives one doubt, and not
// one for each file.
func (e End) rootCause() string {
	parts := strings.Split(e.lastWords(), ": ")
	return parts[len(parts)-1]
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
		wasTerminated := e.Stopped && e.Signaled
		if wasTerminated || e.Panicked {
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

// lines describes the counts. The rarest come first, since the frequent exits are those by design.
func (all exitCounts) lines() (lines []string) {
	messages := slices.SortedFunc(maps.Keys(all), func(a, b string) int {
		return cmp.Or(cmp.Compare(all[a].n, all[b].n), strings.Compare(a, b))
	})
	for _, message := range messages {
		lines = append(lines, all[message].String())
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
