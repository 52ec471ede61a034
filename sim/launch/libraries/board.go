package libraries

import (
	"sync/atomic"

	"tribune/sim/detrt"
)

// A Board replaces the gossip about the first joins of a large pool. In gossip each member repeats the news of each
// other one 8 to 16 times, which fills all packets for minutes. Instead, the first member that would pass on such news
// posts it, and each member that has joined reads it once, through the libraries' own handlers. A member's news about itself,
// probes, suspicions, leaves, events and exchanges of member lists still cross the network.
//
// A Board takes effect once it is attached to a world (sim.World.Attach). It is safe for concurrent use. A nil Board has ended.
type Board struct {
	ended atomic.Bool

	mu       detrt.Mutex
	closed   bool
	unread   map[string]int // by member: the index of its first unread message
	latest   map[topic]int  // the index of the latest message
	messages []Message
}

// Kind is the type of a Message.
type Kind int

// The kinds of messages.
const (
	Alive Kind = iota // memberlist's, whose version is an incarnation number
	Join              // serf's, whose version is a Lamport time
)

// News describes a Message.
type News struct {
	Kind    Kind
	Subject string // the member that it is about
	Version uint64
}

// A topic is what the versions of some news have in common.
type topic struct {
	kind    Kind
	subject string
}

func (n News) topic() topic { return topic{n.Kind, n.Subject} }

// A Message is encoded news.
type Message struct {
	News
	Data []byte
}

// NewBoard returns a board for the named members. Other pools in the same world keep to gossip.
func NewBoard(members []string) *Board {
	b := &Board{unread: map[string]int{}, latest: map[topic]int{}}
	for _, name := range members {
		b.unread[name] = 0
	}
	return b
}

// WorldBoard returns the board of the calling process's world, or nil.
func WorldBoard() *Board {
	b, _ := detrt.Attached().(*Board)
	return b
}

// Close leaves further news to gossip. What has been posted can still be read.
func (b *Board) Close() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.closed = true
}

// End ends both posting and reading. It takes no lock, so observers of a world may call it.
func (b *Board) End() { b.ended.Store(true) }

func (b *Board) hasEnded() bool { return b == nil || b.ended.Load() }

// Post reports whether the board takes the news that member would pass on. It calls encode, which must not block, unless
// it already has that version or a later one.
func (b *Board) Post(member string, news News, encode func() []byte) bool {
	if b.hasEnded() || member == news.Subject {
		return false
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if _, isMember := b.unread[member]; !isMember {
		return false
	}
	if i, known := b.latest[news.topic()]; known && news.Version <= b.messages[i].Version {
		return true // also after Close, or the last readers would gossip all that they read
	}
	if b.closed {
		return false
	}
	b.latest[news.topic()] = len(b.messages)
	b.messages = append(b.messages, Message{news, encode()})
	return true
}

// Read returns the messages that member has not read yet, except outdated ones.
func (b *Board) Read(member string) (messages []Message) {
	if b.hasEnded() {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	first, isMember := b.unread[member]
	if !isMember {
		return nil
	}
	for i := first; i < len(b.messages); i++ {
		if m := b.messages[i]; b.latest[m.topic()] == i {
			messages = append(messages, m)
		}
	}
	b.unread[member] = len(b.messages)
	return messages
}
