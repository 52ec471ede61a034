package libraries_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/hashicorp/memberlist"
	"pgregory.net/rapid"

	"tribune/sim/launch/libraries"
)

// broadcast is a message for both queues.
type broadcast struct {
	name, text string
	rank       libraries.Rank
}

func (b *broadcast) Name() string                          { return b.name }
func (b *broadcast) Message() []byte                       { return []byte(b.text) }
func (b *broadcast) Invalidates(memberlist.Broadcast) bool { return false }
func (b *broadcast) Finished()                             {}

// TestQueueMatchesMemberlist compares a Queue with memberlist's unpatched queue. The latter restarts its message
// IDs whenever it is empty, even while it fills a packet, so messages can have equal ranks.
func TestQueueMatchesMemberlist(t *testing.T) {
	const maxTransmits = 4
	rapid.Check(t, func(t *rapid.T) {
		upstream := memberlist.TransmitLimitedQueue{NumNodes: func() int { return 1 }, RetransmitMult: maxTransmits}
		var q libraries.Queue[*broadcast]
		var id, count int64
		byName := map[string]*broadcast{}
		t.Repeat(map[string]func(*rapid.T){
			"add": func(t *rapid.T) {
				for _, name := range rapid.SliceOf(rapid.StringMatching("[a-p]")).Draw(t, "names") {
					id++
					count++
					b := &broadcast{name: name, text: fmt.Sprintf("%0*d", rapid.IntRange(3, 6).Draw(t, "size"), count)}
					b.rank = libraries.Rank{Size: int32(len(b.text)), ID: id}
					upstream.QueueBroadcast(b)
					if old := byName[name]; old != nil {
						if q.Delete(old.rank); q.Len() == 0 {
							id = 0
						}
					}
					byName[name] = b
					q.Put(b.rank, b)
				}
			},
			"send": func(t *rapid.T) {
				overhead, limit := rapid.IntRange(0, 3).Draw(t, "overhead"), rapid.IntRange(0, 100).Draw(t, "limit")
				taken := q.Take(nil, overhead, limit)
				var got []string
				for _, b := range taken {
					got = append(got, b.text)
					b.rank.Transmits++
				}
				want := fmt.Sprintf("%s", upstream.GetBroadcasts(overhead, limit))
				if got := fmt.Sprint(got); got != want {
					t.Fatalf("Take(nil, %d, %d) = %s, want %s", overhead, limit, got, want)
				}
				if q.Len() == 0 {
					id = 0
				}
				finished := func(b *broadcast) bool { return b.rank.Transmits == maxTransmits }
				maps.DeleteFunc(byName, func(_ string, b *broadcast) bool { return finished(b) })
				q.PutAll(slices.DeleteFunc(taken, finished), func(b *broadcast) libraries.Rank { return b.rank })
			},
			"prune": func(t *rapid.T) {
				if q.Len() < 2 {
					t.Skip()
				}
				last := q.At(q.Len() - 1)
				q.Delete(last.rank)
				delete(byName, last.name)
				upstream.Prune(q.Len())
			},
			"": func(t *rapid.T) {
				if q.Len() != upstream.NumQueued() {
					t.Fatalf("Len() = %d, want %d", q.Len(), upstream.NumQueued())
				}
			},
		})
	})
}
