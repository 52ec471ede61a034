package checker

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"tribune/linearizability"
)

// This file checks that a log that drops old messages keeps them as long as it must. A history does not say when a message
// was stored or dropped, nor which appends without a response took effect. So the check takes the greatest age and the
// most newer messages that the history allows, and reports a message only if even those do not reach a limit.

// DroppedEarly means that a log had dropped a message before it reached a limit of its retention.
const DroppedEarly linearizability.AnomalyKind = "message dropped too early"

// Retention says when a log may drop a message: as soon as one of the limits is reached. A limit of 0 is never reached.
type Retention struct {
	Age      time.Duration
	Messages int // the message and those after it are more than this
	Bytes    int // their values have more bytes than this
}

// leastRetention applies if LogRules state none. Real limits are far higher, even those that were lowered for a test.
var leastRetention = Retention{Age: time.Second, Messages: 5, Bytes: 256}

// retentionHint ends an anomaly of a log that must keep all messages, if a retention would explain it.
const retentionHint = "; if the log discards old messages, give the Log its limits in Retention, or the line DropsOldMessages: true"

// isExceededBy reports whether a message may be dropped that has an age, and is the oldest of a volume.
func (r Retention) isExceededBy(age time.Duration, v volume) bool {
	tooOld := r.Age > 0 && age >= r.Age
	tooMany := r.Messages > 0 && v.messages > r.Messages
	tooLarge := r.Bytes > 0 && v.bytes > r.Bytes
	return tooOld || tooMany || tooLarge
}

// String returns a text such as "1s or 5 messages".
func (r Retention) String() string {
	var limits []string
	if r.Age > 0 {
		limits = append(limits, r.Age.String())
	}
	if r.Messages > 0 {
		limits = append(limits, fmt.Sprintf("%d messages", r.Messages))
	}
	if r.Bytes > 0 {
		limits = append(limits, fmt.Sprintf("%d bytes", r.Bytes))
	}
	return strings.Join(limits, " or ")
}

// A volume is a number of messages, and the size of their values.
type volume struct{ messages, bytes int }

// A tally has the volume of some messages over time.
type tally []tallyEntry

type tallyEntry struct {
	at time.Duration
	volume
}

// accumulate turns entries of single messages into the totals up to each.
func (t tally) accumulate() {
	slices.SortFunc(t, func(a, b tallyEntry) int { return cmp.Compare(a.at, b.at) })
	for i := 1; i < len(t); i++ {
		t[i].messages += t[i-1].messages
		t[i].bytes += t[i-1].bytes
	}
}

// before returns the total of the entries before a time.
func (t tally) before(at time.Duration) volume {
	i := sort.Search(len(t), func(i int) bool { return t[i].at >= at })
	if i == 0 {
		return volume{}
	}
	return t[i-1].volume
}

// retentionCheck is the state of the check of the retention.
type retentionCheck struct {
	*log
	limits Retention
	facts  map[string][]fact // by log, in the order of their offsets
	// By pool: from when each message may have been in its log, and from when it certainly had been.
	sent, stored map[string]tally
	findings     findings
}

// checkRetention finds the messages that were dropped too early. The facts are in the order of their offsets.
func (l *log) checkRetention(streams []*streamCheck, facts []fact) findings {
	c := retentionCheck{log: l, limits: cmp.Or(l.Retention, leastRetention), facts: map[string][]fact{}}
	copies := map[keyValue][]fact{}
	for _, f := range facts {
		c.facts[f.Key] = append(c.facts[f.Key], f)
		copies[f.value()] = append(copies[f.value()], f)
	}
	c.countMessages(copies)
	for _, s := range streams {
		if len(s.findings) == 0 { // otherwise it is unclear what the stream has skipped
			c.checkSkips(s, streams)
		}
	}
	c.checkRefusals(streams)
	c.checkUndelivered(copies)
	return c.findings
}

// dropsLast moves the messages that were dropped too early to the end. A stream that leaves out messages looks the same
// wherever no later one happens to show them, so the other anomalies are more likely to name the bug.
func dropsLast(anomalies []linearizability.Anomaly) []linearizability.Anomaly {
	var others, drops []linearizability.Anomaly
	for _, a := range anomalies {
		if a.Kind == DroppedEarly {
			drops = append(drops, a)
		} else {
			others = append(others, a)
		}
	}
	return append(others, drops...)
}

// pool names the logs whose messages count toward the same limits. If the limits are not stated, all logs may share them.
func (c *retentionCheck) pool(log string) string {
	if c.Retention == (Retention{}) {
		return ""
	}
	return log
}

// countMessages fills in c.sent and c.stored. copies has the offsets at which each message was seen.
func (c *retentionCheck) countMessages(copies map[keyValue][]fact) {
	c.sent = map[string]tally{}
	c.stored = map[string]tally{}
	for _, o := range c.ops {
		if o.Kind != Append || o.Outcome == linearizability.Failed {
			continue
		}
		seen := copies[keyValue{o.Key, o.Value}]
		count := max(1, len(seen))
		if c.Duplicates {
			count++ // a copy that no stream has delivered
		}
		pool := c.pool(o.Key)
		all := volume{count, count * c.Size(o.Value)}
		c.sent[pool] = append(c.sent[pool], tallyEntry{o.Call, all})
		if at, known := storedBy(o, seen); known {
			c.stored[pool] = append(c.stored[pool], tallyEntry{at, all})
		}
	}
	for pool := range c.sent {
		c.sent[pool].accumulate()
		c.stored[pool].accumulate()
	}
}

// storedBy returns a time by which a log had stored the message of an append with all its known copies, if there is one.
func storedBy(writer *Op, copies []fact) (at time.Duration, known bool) {
	if len(copies) <= 1 && writer.succeeded() {
		return writer.Return, true
	}
	for _, f := range copies {
		at = max(at, f.source.Return)
	}
	return at, len(copies) > 0
}

// newestUpTo returns the last message of a log up to an offset, and whether there is one. A log drops its oldest
// messages first, so this is the one that it must keep longest.
func (c *retentionCheck) newestUpTo(log string, offset int64) (fact, bool) {
	facts := c.facts[log]
	n := countUpTo(facts, offset)
	if n == 0 {
		return fact{}, false
	}
	return facts[n-1], true
}

// checkSkips reports the first message that a stream has skipped too early.
func (c *retentionCheck) checkSkips(s *streamCheck, all []*streamCheck) {
	for _, next := range s.items {
		f, exists := c.newestUpTo(s.Key, next.number-1)
		skipped := exists && f.Position >= s.From && s.delivered[f.slot()] == nil
		if !skipped || c.mayBeGone(c.appends[f.value()], next.op.Return) {
			continue
		}
		hasMessage := func(later *streamCheck) bool { return later.items[0].number <= f.Position }
		if slices.ContainsFunc(olderStreams(all, next.op), hasMessage) { // so the stream is at fault, not the retention
			s.reportGap(f, next)
			c.findings = append(c.findings, s.findings...)
		} else {
			c.checkDropped(c.appends[f.value()], next.op, "skipped")
		}
		return
	}
}

// checkRefusals checks the streams that were refused as compacted. That says that the offset which the stream needed next
// is gone, and so are all before it.
func (c *retentionCheck) checkRefusals(streams []*streamCheck) {
	needed := map[int]int64{} // by stream
	for _, s := range streams {
		needed[s.Number] = s.From
		if !c.Duplicates { // otherwise the stream may have gone back
			needed[s.Number] = max(s.From, s.items.last().number+1)
		}
	}
	for _, o := range c.ops {
		if !o.Compacted || o.Delivery == nil {
			continue
		}
		if f, exists := c.newestUpTo(o.Delivery.Key, needed[o.Delivery.Number]); exists {
			c.checkDropped(c.appends[f.value()], o, "was refused as compacted, and so lacks")
		}
	}
}

// checkUndelivered checks the messages that were acknowledged without an offset and never delivered, so that no stream
// shows where it has skipped them.
func (c *retentionCheck) checkUndelivered(copies map[keyValue][]fact) {
	refused := map[nodeLog]bool{} // a final read then leaves out messages that the node may have
	for _, o := range c.ops {
		if o.Compacted && o.Delivery != nil && o.Delivery.Final {
			refused[nodeLogOf(o)] = true
		}
	}
	for _, o := range c.ops {
		message := keyValue{o.Key, o.Value}
		if o.Kind != Append || !o.succeeded() || len(copies[message]) > 0 || c.void[message] {
			continue
		}
		for _, read := range c.reads[o.Key] {
			if o.Return < read.horizon && !refused[nodeLogOf(read.end)] {
				c.checkDropped(o, read.end, "reached the end without")
				break
			}
		}
	}
}

// volumeSince returns the most that the message of an append and the newer ones can have amounted to at a time.
func (c *retentionCheck) volumeSince(writer *Op, at time.Duration) volume {
	pool := c.pool(writer.Key)
	sent := c.sent[pool].before(at + 1)
	older := c.stored[pool].before(writer.Call)
	return volume{sent.messages - older.messages, sent.bytes - older.bytes}
}

// mayBeGone reports whether a log may lack the message of an append at a time.
func (c *retentionCheck) mayBeGone(writer *Op, at time.Duration) bool {
	if writer.Call > at {
		return true
	}
	age := at - writer.Call + c.Clocks.maxError(at)
	return c.limits.isExceededBy(age, c.volumeSince(writer, at))
}

// checkDropped checks a message that was gone when reader returned. verb says how the reader shows that.
func (c *retentionCheck) checkDropped(writer, reader *Op, verb string) {
	if c.mayBeGone(writer, reader.Return) {
		return
	}
	age := reader.Return - writer.Call
	newest := c.volumeSince(writer, reader.Return)
	c.findings.add(DroppedEarly, writer.Key, []*Op{reader, writer},
		"%v %s the message of %v, although that was at most %.3f s old and among the last %d (%d bytes), and the log must keep %v; "+
			"if it keeps less, give the Log its limits, as in Retention: harness.Retention{%s}",
		reader, verb, writer, age.Seconds(), newest.messages, newest.bytes, c.limits, limitsThatAllow(age, newest))
}

// limitsThatAllow returns the Go source of the fields of a Retention that is exceeded by an age and a volume.
func limitsThatAllow(age time.Duration, v volume) string {
	fields := fmt.Sprintf("Age: %d * time.Millisecond", max(1, age.Milliseconds()))
	if v.messages > 1 {
		fields += fmt.Sprintf(", Messages: %d", v.messages-1)
	}
	return fields
}
