package page

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"tribune/sim/trace"
)

// Limits of the largest tables. A row needs about 45 bytes, the text of an event about 100.
const (
	maxMessages = 60_000
	maxEvents   = 15_000
)

// sample selects messages and events. If there are too many messages, it prefers the ones near findings,
// then near the moments when a node takes a role such as leader, then near the starts and ends of faults.
func (b *builder) sample() {
	b.data.Sample.Messages = len(b.tables.messages)
	b.data.Sample.AllMessages = len(b.tables.messages) <= maxMessages
	windows := []Window{{0, b.run.Facts.Virtual, "the whole run"}}
	if !b.data.Sample.AllMessages {
		windows = b.selectWindows(b.candidates(), maxMessages)
	}
	b.data.Sample.Windows = windows
	b.data.Messages = Table{Columns: messageColumns(), Rows: [][]int64{}}
	for _, e := range b.tables.messages {
		if within(windows, e.At) {
			b.data.Messages.Rows = append(b.data.Messages.Rows, b.message(e))
		}
	}
	b.events(b.selectWindows(b.candidates(), maxMessages))
}

func (b *builder) message(e trace.Event) []int64 {
	protocol := b.text(e.Text)
	dropReason := int64(-1)
	if e.Kind == trace.NetDrop {
		protocol = -1 // the trace does not record it
		dropReason = b.text(e.Text)
	}
	return []int64{
		int64(e.At - e.After), int64(e.After), int64(b.node(e.Peer)), int64(b.node(e.Node)), e.Size, protocol, dropReason,
	}
}

// candidates lists the windows whose messages are worth keeping, the most important first.
func (b *builder) candidates() []Window {
	const margin = 500 * time.Millisecond
	var all []Window
	add := func(from, until time.Duration, reason string) {
		all = append(all, Window{int64(max(from, 0)), int64(min(until, time.Duration(b.run.Facts.Virtual))), reason})
	}
	const findingsPerCheck = 10 // number of findings to use per check; further ones are often similar
	for _, v := range b.data.Verdicts {
		for _, f := range v.Findings[:min(len(v.Findings), findingsPerCheck)] {
			at := time.Duration(f.At)
			add(at-margin, at+margin, "a finding of the check "+v.Check)
			for _, op := range f.Ops[:min(len(f.Ops), 2)] {
				row := b.data.Ops.Rows[op]
				add(time.Duration(row[4])-margin/2, time.Duration(row[4]+row[5])+margin/2,
					"an operation of a finding")
			}
		}
	}
	for _, l := range b.run.Reigns {
		add(l.At-2*margin, l.At+margin/2, "a node takes a role")
	}
	for _, f := range b.run.Faults {
		add(f.At-margin/5, f.At+margin, "a fault begins")
	}
	for _, f := range b.run.Faults {
		if f.Until != 0 { // otherwise it lasted until the run ended
			add(f.Until-margin/5, f.Until+margin, "a fault ends")
		}
	}
	for at := time.Duration(0); at < time.Duration(b.run.Facts.Virtual); at += 2 * margin {
		add(at, at+2*margin, "remaining capacity")
	}
	return all
}

// selectWindows greedily selects the parts of candidates that are not yet covered, in order, and skips those that
// would bring the total above limit messages. The result is sorted by time, without overlaps.
func (b *builder) selectWindows(candidates []Window, limit int) []Window {
	selected := []Window{}
	n := 0
	for _, c := range candidates {
		for _, part := range subtract(c, selected) {
			count := b.count(part)
			if n+count > limit {
				continue
			}
			n += count
			selected = append(selected, part)
			slices.SortFunc(selected, func(x, y Window) int { return cmp.Compare(x.From, y.From) })
		}
	}
	return selected
}

// subtract returns the parts of w that are not covered by selected, which must be sorted by time.
func subtract(w Window, selected []Window) []Window {
	var parts []Window
	for _, t := range selected {
		if t.Until <= w.From || t.From >= w.Until {
			continue
		}
		if t.From > w.From {
			parts = append(parts, Window{w.From, t.From, w.Why})
		}
		w.From = t.Until
	}
	if w.From < w.Until {
		parts = append(parts, w)
	}
	return parts
}

// count returns the number of messages in a window.
func (b *builder) count(w Window) int {
	search := func(at int64) int {
		i, _ := slices.BinarySearchFunc(b.tables.messages, at, func(e trace.Event, at int64) int {
			return cmp.Compare(int64(e.At), at)
		})
		return i
	}
	return search(w.Until) - search(w.From)
}

// within reports whether at lies in one of the windows, which must be sorted by time.
func within(windows []Window, at time.Duration) bool {
	i, _ := slices.BinarySearchFunc(windows, int64(at), func(w Window, at int64) int { return cmp.Compare(w.Until, at) })
	return i < len(windows) && windows[i].From <= int64(at)
}

// events fills in Data.Events. If there are more than maxEvents, it keeps the most severe ones; being inside
// one of the windows counts as one and a half levels of severity.
func (b *builder) events(windows []Window) {
	faultTexts := b.faultTexts()
	var all []trace.Event
	for _, e := range b.tables.events {
		if b.wanted(e, faultTexts) {
			all = append(all, e)
		}
	}
	b.data.Sample.Events = len(all)
	b.data.Sample.AllEvents = len(all) <= maxEvents
	if len(all) > maxEvents {
		rank := func(e trace.Event) int {
			n := -2 * level(e)
			if within(windows, e.At) {
				n -= 3
			}
			return n
		}
		slices.SortStableFunc(all, func(x, y trace.Event) int { return cmp.Compare(rank(x), rank(y)) })
		all = all[:maxEvents]
		slices.SortStableFunc(all, func(x, y trace.Event) int { return cmp.Compare(x.At, y.At) })
	}
	b.data.Events = Table{Columns: eventColumns(), Rows: [][]int64{}}
	for _, e := range all {
		b.data.Events.Rows = append(b.data.Events.Rows, []int64{
			int64(e.At), int64(b.node(e.Node)), b.text(e.Kind.String()), int64(level(e)), b.text(describe(e)),
		})
	}
}

// faultTexts returns the texts of faults, so that their events can be excluded from Data.Events.
func (b *builder) faultTexts() map[string]bool {
	texts := map[string]bool{}
	for _, f := range b.run.Faults {
		eventText, _, _ := strings.Cut(f.Text, "; ") // the event's text omits the lost data listed after "; "
		texts[f.Text], texts[eventText] = true, true
	}
	return texts
}
