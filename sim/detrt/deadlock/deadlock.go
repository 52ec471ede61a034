// Package deadlock describes the goroutines of a simulated process that cannot continue: what they wait for, who holds
// their locks, and where these were taken.
package deadlock

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"tribune/sim/detrt"
)

// Kind classifies a Finding. The more serious kinds come first.
type Kind int

// The kinds of findings.
const (
	Crash Kind = iota // a panic, a fatal error, an exit or a data race; this package finds none itself
	Lock              // a wait for a lock
	Leak              // any other wait that is not one for work
	Idle              // a wait to receive, or for a condition, like that of a worker without work
)

// A Finding is a defect at one place of a program.
type Finding struct {
	Kind      Kind
	Place     string       // equal for the same defect in other goroutines and runs
	Sites     []detrt.Site // those that Place stands for
	Goroutine uint64       // the ID of one of those that wait
	Label     string       // of that goroutine, see detrt.Label
	Summary   string       // one line
	Details   []string     // further lines
}

// String returns the summary, and the details on indented lines.
func (f Finding) String() string {
	return strings.Join(append([]string{f.Summary}, f.Details...), "\n  ")
}

// KindOf returns the kind of finding that a goroutine is if it can never continue. ok is false if it does not wait for
// another goroutine.
func KindOf(w detrt.Waiter) (k Kind, ok bool) {
	switch w.Reason {
	case "sync.Mutex.Lock", "sync.RWMutex.Lock", "sync.RWMutex.RLock":
		return Lock, true
	case "chan send", "chan send (nil chan)", "chan receive (nil chan)", "sync.WaitGroup.Wait":
		return Leak, true
	case "select":
		if w.Sends {
			return Leak, true
		}
		return Idle, true
	case "chan receive", "select (no cases)", "sync.Cond.Wait":
		return Idle, true
	}
	return Idle, false
}

func waitsForLock(w detrt.Waiter) bool {
	kind, _ := KindOf(w)
	return kind == Lock
}

// Any goroutine may release a lock, so neither a cycle nor the end of a holder proves anything. Time decides.
const (
	shortWait = time.Second      // if the holders cannot continue either
	longWait  = 30 * time.Second // if they can
)

// Find describes the goroutines of a process that are stuck: those with an ID in proven, and those that have waited too
// long for a lock. It returns one finding for each place, and none for goroutines that only queue behind the cause.
func Find(waiters []detrt.Waiter, proven []uint64) (all []Finding) {
	p := process{byID: map[uint64]detrt.Waiter{}, proven: map[uint64]bool{}}
	for _, w := range waiters {
		p.byID[w.ID] = w
	}
	for _, id := range proven {
		p.proven[id] = true
	}
	described := map[uint64]bool{}
	for _, w := range waiters {
		if !waitsForLock(w) || described[w.ID] {
			continue
		}
		if c := p.causeOf(w); p.isStuck(c) {
			all = append(all, p.describe(c))
			for _, l := range c {
				described[l.waiter.ID], described[l.holder.ID] = true, true
			}
		}
	}
	for _, w := range waiters {
		if kind, ok := KindOf(w); ok && kind != Lock && p.proven[w.ID] && !described[w.ID] && w.Site.File != "" {
			all = append(all, Finding{
				Kind: kind, Place: place(w.Site), Sites: []detrt.Site{w.Site}, Goroutine: w.ID, Label: w.Label,
				Summary: fmt.Sprintf("%v waits forever %s", w.Goroutine, wait(w)),
			})
		}
	}
	slices.SortStableFunc(all, func(a, b Finding) int { return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Place, b.Place)) })
	return slices.CompactFunc(all, func(a, b Finding) bool { return a.Place == b.Place })
}

// process has the goroutines that have not ended.
type process struct {
	byID   map[uint64]detrt.Waiter
	proven map[uint64]bool
}

// link is an edge of the wait-for graph. Its holder is zero if unknown.
type link struct {
	waiter detrt.Waiter
	holder detrt.Holder
}

// cause is a cycle of links, or a single link whose holder waits for no lock.
type cause []link

func (c cause) isCycle() bool { return c[0].waiter.ID == c[len(c)-1].holder.ID }

// causeOf follows the holders from a goroutine that waits for a lock.
func (p process) causeOf(w detrt.Waiter) (c cause) {
	for index := map[uint64]int{}; waitsForLock(w); w = p.byID[c[len(c)-1].holder.ID] {
		if i, seen := index[w.ID]; seen {
			return c[i:]
		}
		index[w.ID] = len(c)
		l := link{waiter: w}
		for i, h := range w.Holders { // of several readers, prefer one that will not leave
			if i == 0 || p.cannotRelease(h) || waitsForLock(p.byID[h.ID]) {
				l.holder = h
			}
		}
		c = append(c, l)
	}
	return c[len(c)-1:]
}

func (p process) cannotRelease(h detrt.Holder) bool {
	_, alive := p.byID[h.ID]
	return h.ID != 0 && !alive || p.proven[h.ID]
}

func (p process) isStuck(c cause) bool {
	switch w, h := c[0].waiter, c[0].holder; {
	case p.proven[w.ID]:
		return true
	case c.isCycle() || p.cannotRelease(h):
		return w.Idle >= shortWait
	default: // unless the holder is in one long sleep or system call
		holder, known := p.byID[h.ID]
		_, blocked := KindOf(holder)
		return known && w.Idle >= longWait && (blocked || holder.Idle < w.Idle)
	}
}

func (p process) describe(c cause) Finding {
	w, h := c[0].waiter, c[0].holder
	f := Finding{Kind: Lock, Goroutine: w.ID, Label: w.Label, Place: "held " + place(h.Site), Sites: []detrt.Site{h.Site}}
	var places, waits []string
	var sites []detrt.Site
	for _, l := range c {
		f.Details = append(f.Details, p.describeLink(l))
		sites = append(sites, l.waiter.Site)
		places, waits = append(places, place(l.waiter.Site)), append(waits, l.waiter.Site.String())
	}
	switch holder, alive := p.byID[h.ID]; {
	case c.isCycle():
		slices.Sort(places)
		slices.Sort(waits)
		f.Sites = sites
		f.Place = strings.Join(slices.Compact(places), " ")
		f.Summary = "deadlock at " + strings.Join(slices.Compact(waits), " and ")
	case h.ID == 0:
		f.Sites = sites
		f.Place, f.Summary = place(w.Site), fmt.Sprint("deadlock at ", w.Site)
	case !alive:
		f.Summary = fmt.Sprintf("the lock taken at %v is never released", h.Site)
		f.Details = append(f.Details, fmt.Sprint(h.Goroutine, " has ended"))
	default:
		f.Summary = fmt.Sprintf("the lock taken at %v is not released", h.Site)
		f.Details = append(f.Details, fmt.Sprint(h.Goroutine, " waits ", wait(holder)))
	}
	return f
}

func (p process) describeLink(l link) string {
	text := Describe(l.waiter)
	switch h, holder := l.holder, p.byID[l.holder.ID]; {
	case h.ID == 0:
		return text
	case h.ID == l.waiter.ID:
		return fmt.Sprintf("%s for a lock that it took itself at %v", text, h.Site)
	case holder.Reason == "sync.RWMutex.Lock" && holder.Site == h.Site:
		return fmt.Sprintf("%s behind the writer, goroutine %d", text, h.ID)
	default:
		return fmt.Sprintf("%s for a lock that goroutine %d took at %v", text, h.ID, h.Site)
	}
}

// Describe says where a goroutine waits.
func Describe(w detrt.Waiter) string { return fmt.Sprint(w.Goroutine, " waits ", wait(w)) }

// wait completes "the goroutine waits".
func wait(w detrt.Waiter) string {
	what := "in " + strings.NewReplacer("(*", "", ")", "").Replace(path.Base(w.Site.Callee))
	if operation, ok := strings.CutPrefix(w.Reason, "chan "); ok && !w.Library {
		what = "to " + strings.Replace(operation, "(nil chan)", "on a nil channel", 1)
	} else if w.Site.Callee == "" || strings.HasPrefix(w.Site.Callee, "runtime.") {
		what = "in " + cmp.Or(w.Reason, "a call")
	}
	return fmt.Sprint(what, " at ", w.Site)
}

func place(s detrt.Site) string { return fmt.Sprintf("%s:%d", s.File, s.Line) }
