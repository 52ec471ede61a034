package libraries

import (
	"math"
	"slices"
	"sort"
)

// Rank is the sort key of a message in memberlist's queue of broadcasts.
type Rank struct {
	Transmits int32 // messages with fewer transmits go first
	Size      int32 // then longer messages
	ID        int64 // then newer ones
}

func (r Rank) before(o Rank) bool {
	switch {
	case r.Transmits != o.Transmits:
		return r.Transmits < o.Transmits
	case r.Size != o.Size:
		return r.Size > o.Size
	}
	return r.ID > o.ID
}

// Queue replaces the B-tree of memberlist's TransmitLimitedQueue. In a large world, a node's messages are rarely in the
// processor's cache. So Queue stores the ranks in one contiguous slice, and a search dereferences no message. The zero
// value is empty.
type Queue[T any] struct {
	entries []entry[T] // the first message is at the end, since most changes are near it
}

type entry[T any] struct {
	Rank
	message T
}

// Len returns the number of messages.
func (q *Queue[T]) Len() int { return len(q.entries) }

// At returns a message by its position; 0 is the first.
func (q *Queue[T]) At(i int) T { return q.entries[len(q.entries)-1-i].message }

// find returns the number of entries that do not sort before r, and reports whether the last of them has rank r.
func (q *Queue[T]) find(r Rank) (end int, found bool) {
	end = sort.Search(len(q.entries), func(i int) bool { return q.entries[i].before(r) })
	return end, end > 0 && q.entries[end-1].Rank == r
}

// Put adds a message, or replaces the message of the same rank.
func (q *Queue[T]) Put(r Rank, message T) {
	if end, found := q.find(r); found {
		q.entries[end-1].message = message
	} else {
		q.entries = slices.Insert(q.entries, end, entry[T]{r, message})
	}
}

// Delete removes the message with rank r, if there is one.
func (q *Queue[T]) Delete(r Rank) {
	if end, found := q.find(r); found {
		q.entries = slices.Delete(q.entries, end-1, end)
	}
}

// Take removes the messages for a packet of limit bytes, and appends them to taken in their order. Each message needs
// overhead bytes more than its size. A message that does not fit is skipped.
func (q *Queue[T]) Take(taken []T, overhead, limit int) []T {
	free := limit - overhead
	for end := len(q.entries); end > 0 && free > 0; {
		if next := q.entries[end-1]; int(next.Size) > free {
			end, _ = q.find(Rank{next.Transmits, int32(free), math.MaxInt64})
			continue
		}
		start := end
		for start > 0 && free > 0 && int(q.entries[start-1].Size) <= free {
			start--
			free -= int(q.entries[start].Size) + overhead
			taken = append(taken, q.entries[start].message)
		}
		q.entries = slices.Delete(q.entries, start, end)
		end = start
	}
	return taken
}

// PutAll is like calling Put for each of the messages, which must be sorted and have distinct ranks. It shifts the
// existing entries only once for each run of messages that end up adjacent.
func (q *Queue[T]) PutAll(messages []T, rank func(T) Rank) {
	for len(messages) > 0 {
		end, found := q.find(rank(messages[0]))
		if found {
			q.entries[end-1].message = messages[0]
			messages = messages[1:]
			continue
		}
		n := 1
		for n < len(messages) && (end == 0 || rank(messages[n]).before(q.entries[end-1].Rank)) {
			n++
		}
		q.entries = append(q.entries, make([]entry[T], n)...)
		copy(q.entries[end+n:], q.entries[end:])
		for i, m := range messages[:n] {
			q.entries[end+n-1-i] = entry[T]{rank(m), m}
		}
		messages = messages[n:]
	}
}
