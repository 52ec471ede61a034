package checker

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"time"

	"tribune/linearizability"
)

// The anomalies of streams: the watches of a store, and the subscriptions to a log.
const (
	Gap           linearizability.AnomalyKind = "gap in a stream"
	LateStart     linearizability.AnomalyKind = "stream that starts too late"
	EarlyStart    linearizability.AnomalyKind = "stream that starts too early"
	Repeated      linearizability.AnomalyKind = "duplicate in a stream"
	OutOfOrder    linearizability.AnomalyKind = "stream out of order"
	WrongKey      linearizability.AnomalyKind = "event of another key"
	ProgressAhead linearizability.AnomalyKind = "progress ahead of the events"
	ProgressBack  linearizability.AnomalyKind = "progress that went back"
	Stalled       linearizability.AnomalyKind = "stream that stalls"
)

// A Stream is a request for all items of a key from a position on.
type Stream struct {
	Number int    // unique in a history; a stream that resumes another one has a number of its own
	Key    string `json:",omitempty"` // "": all keys
	From   int64  `json:",omitempty"`
	Now    bool   `json:",omitempty"` // the system chooses the first position, and From is 0

	Opened time.Duration
	Final  bool `json:",omitempty"` // it is a part of a final read
}

func (s Stream) covers(key string) bool { return s.Key == "" || s.Key == key }

// An Item is a change of a key, or a message of a log.
type Item struct {
	Position int64
	Key      string
	Value    string `json:",omitempty"`
	Deleted  bool   `json:",omitempty"`
}

// String returns a text such as x=client1-2@7.
func (i Item) String() string {
	if i.Deleted {
		return fmt.Sprintf("the deletion of %s@%d", i.Key, i.Position)
	}
	return fmt.Sprintf("%s=%s@%d", i.Key, i.Value, i.Position)
}

// A Delivery is one response of a stream.
type Delivery struct {
	Stream
	Items []Item `json:",omitempty"`
	// Progress, if positive, says that the stream has now delivered all items up to that position.
	Progress int64 `json:",omitempty"`
	// Missing, if not nil, is the write for which a final read waited in vain. Its position is not known.
	Missing *Item `json:",omitempty"`
}

// A fact is an item that exists, and the operation that showed it.
type fact struct {
	Item
	source *Op
}

// slot identifies an item in a stream. One position can hold changes of several keys.
type slot struct {
	key      string
	position int64
}

func (i Item) slot() slot { return slot{i.Key, i.Position} }

func (i Item) value() keyValue { return keyValue{i.Key, i.Value} }

// streamRules are the promises in which streams differ.
type streamRules struct {
	redelivers bool              // a stream may deliver an item again
	void       map[keyValue]bool // the items that another anomaly has left without a valid position
	// maySkip, if not nil, reports whether a stream may pass a fact with the response next, without delivering it.
	maySkip func(s *streamCheck, f fact, next *Op) bool
	// maySkipAll, if not nil, is asked before maySkip whether a stream may pass all facts before the item of next. That
	// saves a step for each.
	maySkipAll func(next *Op) bool
	// hint, if not nil, returns the end of the text about a fact that was left out.
	hint func(f fact, next *Op) string
}

// readStreams returns the streams of a history, after checking the order of the responses of each.
func readStreams(r Run, ops []*Op, rules streamRules) (streams []*streamCheck) {
	byNumber := map[int]*streamCheck{}
	for _, o := range ops {
		if o.Delivery == nil {
			continue
		}
		s := byNumber[o.Delivery.Number]
		if s == nil {
			s = &streamCheck{Stream: o.Delivery.Stream, streamRules: rules, run: r, node: o.ServedBy,
				delivered: map[slot]*Op{}, lastItems: map[string]Item{}}
			byNumber[s.Number] = s
			streams = append(streams, s)
		}
		s.receive(o)
	}
	return streams
}

// checkStreams checks that each stream delivers the facts in its range, and returns all findings of the streams.
func checkStreams(streams []*streamCheck, facts []fact) (all findings) {
	slices.SortStableFunc(facts, func(a, b fact) int { return cmp.Compare(a.Position, b.Position) })
	for _, s := range streams {
		s.findGaps(facts)
		all = append(all, s.findings...)
	}
	return all
}

// streamCheck is the state of the check of one stream.
type streamCheck struct {
	Stream
	streamRules
	run       Run
	node      string
	delivered map[slot]*Op
	lastItems map[string]Item // by key
	items     highWater       // the positions of the items
	progress  highWater
	findings  findings
	failed    bool // one of the findings is not accepted
}

// report adds an anomaly, unless the stream has one of that kind, or one that is not accepted: its later responses are
// then hard to interpret.
func (s *streamCheck) report(kind linearizability.AnomalyKind, ops []*Op, format string, args ...any) {
	if s.failed || slices.ContainsFunc(s.findings, func(f finding) bool { return f.Kind == kind }) {
		return
	}
	s.findings.add(kind, s.Key, ops, format, args...)
	s.failed = !s.run.acceptsAll(s.findings)
}

// last returns the highest mark, or one below all positions.
func (h highWater) last() mark {
	if len(h) == 0 {
		return mark{number: -1}
	}
	return h[len(h)-1]
}

// above returns the first mark above a number, and whether there is one.
func (h highWater) above(number int64) (mark, bool) {
	i := sort.Search(len(h), func(i int) bool { return h[i].number > number })
	if i == len(h) {
		return mark{}, false
	}
	return h[i], true
}

// receive checks a delivery against the earlier ones.
func (s *streamCheck) receive(o *Op) {
	for _, item := range o.Delivery.Items {
		if !s.void[item.value()] {
			s.receiveItem(item, o)
		}
	}
	if missing := o.Delivery.Missing; missing != nil && !s.void[missing.value()] {
		s.report(Stalled, []*Op{o}, "%v: %s", o, o.Error)
	}
	progress := o.Delivery.Progress
	if progress <= 0 {
		return
	}
	// A client resumes after the last progress, so progress that goes back makes it receive old items.
	reached := s.items.last()
	if p := s.progress.last(); p.number > reached.number {
		reached = p
	}
	switch {
	case progress < s.From-1:
		s.report(ProgressBack, []*Op{o}, "%v reported progress to %d, which is before its start", o, progress)
	case progress < reached.number:
		s.report(ProgressBack, []*Op{o, reached.op}, "%v reported progress to %d, but had reached %d at %.3f s",
			o, progress, reached.number, reached.op.Return.Seconds())
	}
	s.progress.raise(progress, o)
}

func (s *streamCheck) receiveItem(item Item, o *Op) {
	earlier := s.delivered[item.slot()]
	last, progress := s.items.last(), s.progress.last()
	switch {
	case !s.covers(item.Key):
		s.report(WrongKey, []*Op{o}, "%v delivered %v", o, item)
	case item.Position < s.From:
		s.report(EarlyStart, []*Op{o}, "%v delivered %v", o, item)
	case earlier != nil && s.redelivers:
	case earlier != nil:
		s.report(Repeated, []*Op{o, earlier}, "%v delivered %v, as it had at %.3f s", o, item, earlier.Return.Seconds())
	case item.Position < last.number:
		s.report(OutOfOrder, []*Op{o, last.op}, "%v delivered %v after position %d", o, item, last.number)
	case item.Position <= progress.number:
		// A race in the opening of a stream is another bug than one in its course, so System.Accept can tell them apart.
		first := ""
		if len(s.items) == 0 {
			first = ", as its first item"
		}
		s.report(ProgressAhead, []*Op{progress.op, o}, "%v reported progress to %d, and delivered %v afterwards%s",
			progress.op, progress.number, item, first)
	}
	s.delivered[item.slot()] = o
	s.lastItems[item.Key] = item
	s.items.raise(item.Position, o)
}

// findGaps looks for the facts that the stream has passed without delivering them. A stream may end among the items
// of one position, so only a later item, or progress, shows that an item was passed.
func (s *streamCheck) findGaps(facts []fact) {
	from := s.From
	if s.Now {
		from = s.chosenStart()
	}
	for i := countUpTo(facts, from-1); i < len(facts); i++ {
		f := facts[i]
		if !s.covers(f.Key) || s.delivered[f.slot()] != nil {
			continue
		}
		next, byItem := s.items.above(f.Position)
		if !byItem {
			var byProgress bool
			if next, byProgress = s.progress.above(f.Position - 1); !byProgress {
				return
			}
		}
		switch {
		case byItem && s.maySkipAll != nil && s.maySkipAll(next.op):
			i = countUpTo(facts, next.number-1) - 1
		case s.maySkip != nil && s.maySkip(s, f, next.op):
		case byItem:
			s.reportGap(f, next)
		default:
			s.report(ProgressAhead, []*Op{next.op, f.source}, "%v reported progress to %d, but never delivered %v, which %v shows",
				next.op, next.number, f.Item, f.source)
		}
	}
}

// reportGap reports a fact that the stream has left out before the item next.
func (s *streamCheck) reportGap(f fact, next mark) {
	kind := Gap
	if atStart := next == s.items[0] || f.Position == s.From; atStart && !s.Now {
		kind = LateStart
	}
	hint := ""
	if s.hint != nil {
		hint = s.hint(f, next.op)
	}
	s.report(kind, []*Op{next.op, f.source}, "%v delivered position %d, but never %v, which %v shows%s",
		next.op, next.number, f.Item, f.source, hint)
}

// chosenStart returns the first position that a stream certainly includes, if the system has chosen its start.
func (s *streamCheck) chosenStart() int64 {
	start := max(s.items.last().number, s.progress.last().number) + 1
	if len(s.items) > 0 {
		start = s.items[0].number
	}
	if len(s.progress) > 0 {
		start = min(start, s.progress[0].number+1)
	}
	return start
}
