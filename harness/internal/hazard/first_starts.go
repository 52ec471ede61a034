package hazard

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"tribune/sim/detrt/callstack"
	"tribune/sim/nemesis"
	"tribune/sim/simdisk"
)

// A first start runs once, and is short. Random faults would hardly ever meet it, so a run without faults lists its steps, and
// further runs crash after one step each.

// A FileCall is the first time that some code of a node has created or renamed a certain file, or synced a certain directory.
type FileCall struct {
	At    time.Duration
	Place int // equal for calls with the same stack, on any node
	Hit
	Nth int // counts all calls with that Hit
}

// A Hit is what the trigger of a crash can tell apart.
type Hit struct{ Node, Trigger, Pattern string }

// A CallLog collects the FileCalls of a run. The zero value is empty.
type CallLog struct {
	Calls []FileCall

	hits   map[Hit]int
	places map[callstack.Stack]int
	known  map[placedFile]bool
}

type placedFile struct {
	node, name string
	place      int
}

// maxFileCalls limits a CallLog, since a program may have a file for each write.
const maxFileCalls = 1000

// triggerAfter returns the trigger for the end of an operation, or "" if no crash follows such operations.
func triggerAfter(op string) string {
	switch op {
	case "create":
		return "file-create-after"
	case "rename":
		return "file-rename-after"
	case "syncdir":
		return "dir-sync-after"
	}
	return ""
}

// Wants reports whether an operation must be passed to Add.
func (l *CallLog) Wants(o simdisk.Operation) bool {
	return o.After && o.Err == nil && triggerAfter(o.Op) != "" && len(l.Calls) < maxFileCalls
}

// Add counts an operation, and lists it if it is the first of its kind.
func (l *CallLog) Add(o simdisk.Operation, callers callstack.Stack, now time.Duration) {
	if l.hits == nil {
		l.hits, l.places, l.known = map[Hit]int{}, map[callstack.Stack]int{}, map[placedFile]bool{}
	}
	hit := Hit{Node: o.Disk, Trigger: triggerAfter(o.Op), Pattern: "*"}
	if !simdisk.Matches(hit.Pattern, o.Name) {
		hit.Pattern = "/" // the one name that * does not match
	}
	l.hits[hit]++

	if _, ok := l.places[callers]; !ok {
		l.places[callers] = len(l.places)
	}
	file := placedFile{node: o.Disk, name: o.Name, place: l.places[callers]}
	if !l.known[file] {
		l.known[file] = true
		l.Calls = append(l.Calls, FileCall{At: now, Place: file.place, Hit: hit, Nth: l.hits[hit]})
	}
}

// AllowsFirstStarts reports whether the system's faults and the bounds leave room for a crash in a first start.
func (g Generator) AllowsFirstStarts() bool {
	return g.AllowsPlans() && g.Bounds.includes(FileCrashes) && len(g.crashKinds()) > 0
}

func (g Generator) crashKinds() []string {
	return slices.DeleteFunc([]string{"kill", "power"}, func(kind string) bool { return !slices.Contains(g.System.Faults.Kinds, kind) })
}

// SampleCalls returns those of the calls after which a search crashes their node, in the order of their times. It takes a call of
// each place before it takes a second one, as of another node or another file.
func (g Generator) SampleCalls(r *rand.Rand, calls []FileCall) []FileCall {
	const maxCalls, maxPerPlace = 16, 3
	nodes := g.System.hittableNodes()
	calls = slices.DeleteFunc(slices.Clone(calls), func(c FileCall) bool {
		isTested := slices.Contains(nodes, c.Node) && slices.Contains(g.System.OwnNodes, c.Node)
		return !isTested || !g.System.hasTrigger(c.Trigger)
	})
	r.Shuffle(len(calls), func(i, j int) { calls[i], calls[j] = calls[j], calls[i] })

	var rounds [maxPerPlace][]FileCall
	taken := map[int]int{} // by place
	for _, c := range calls {
		if round := taken[c.Place]; round < maxPerPlace {
			rounds[round] = append(rounds[round], c)
		}
		taken[c.Place]++
	}
	sample := slices.Concat(rounds[:]...)
	sample = sample[:min(len(sample), maxCalls)]
	slices.SortStableFunc(sample, func(a, b FileCall) int { return cmp.Compare(a.At, b.At) })
	return sample
}

// CrashesAfter returns a kill and a power failure that follow a call, as far as the system has such faults.
func (g Generator) CrashesAfter(c FileCall) (crashes []nemesis.Fault) {
	for _, kind := range g.crashKinds() {
		f := nemesis.Fault{Kind: kind, Target: c.Node, File: c.Pattern}
		f.Aim = nemesis.TriggerCondition{On: c.Trigger, Of: c.Node, Nth: c.Nth}
		f.For.Duration = briefOutage
		crashes = append(crashes, f)
	}
	return crashes
}

// IsFirstStartCrash reports whether a fault crashes a node at an operation on a file, and waits for that from the very start. Other
// generated faults begin later, and shrinking does not move them there.
func IsFirstStartCrash(f nemesis.Fault) bool {
	return IsCrash(f) && IsFileCrash(f) && f.At.Duration == 0
}
