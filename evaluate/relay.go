package evaluate

import (
	"bytes"
	"sync"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/memberlist"

	"tribune/sim"
)

// relay is a memberlist.Delegate that forwards events as serf does: a new event enters a queue, from which gossip
// takes it a limited number of times. In large pools it replaces serf, to save memory.
type relay struct {
	tags    []byte
	onEvent func(event string)
	queue   memberlist.TransmitLimitedQueue

	mu   sync.Mutex
	seen map[string]bool
}

var _ memberlist.Delegate = (*relay)(nil)

func newRelay(members int, c *memberlist.Config, tags []byte, onEvent func(event string)) *relay {
	r := &relay{seen: map[string]bool{}, tags: tags, onEvent: onEvent}
	r.queue.NumNodes = func() int { return members }
	r.queue.RetransmitMult = c.RetransmitMult
	return r
}

// fire sends a message that begins with the event's name.
func (r *relay) fire(event string) {
	b := make([]byte, eventSize)
	copy(b, event)
	r.NotifyMsg(b)
}

// NotifyMsg implements memberlist.Delegate.
func (r *relay) NotifyMsg(b []byte) {
	name, _, _ := bytes.Cut(b, []byte{0})
	event := string(name)
	r.mu.Lock()
	known := r.seen[event]
	r.seen[event] = true
	r.mu.Unlock()
	if !known {
		r.onEvent(event)
		r.queue.QueueBroadcast(broadcast(bytes.Clone(b)))
	}
}

// GetBroadcasts implements memberlist.Delegate.
func (r *relay) GetBroadcasts(overhead, limit int) [][]byte {
	return r.queue.GetBroadcasts(overhead, limit)
}

// NodeMeta implements memberlist.Delegate.
func (r *relay) NodeMeta(int) []byte { return r.tags }

// LocalState implements memberlist.Delegate.
func (r *relay) LocalState(bool) []byte { return nil }

// MergeRemoteState implements memberlist.Delegate.
func (r *relay) MergeRemoteState([]byte, bool) {}

// broadcast is an event in a relay's queue.
type broadcast []byte

// Invalidates implements memberlist.Broadcast.
func (b broadcast) Invalidates(memberlist.Broadcast) bool { return false }

// Message implements memberlist.Broadcast.
func (b broadcast) Message() []byte { return b }

// Finished implements memberlist.Broadcast.
func (b broadcast) Finished() {}

// relayPool starts members without serf.
func (d dissemination) relayPool(w *sim.World, received *arrivals) (pool, error) {
	p, err := startPool(w, d.members, func(m *member, name string) (err error) {
		c := m.lanConfig(name)
		if d.noProbes {
			c.ProbeInterval = time.Hour
		}
		var tags []byte
		if err := codec.NewEncoderBytes(&tags, &codec.MsgpackHandle{}).Encode(m.tags()); err != nil {
			return err
		}
		m.relay = newRelay(d.members, c, tags, d.eventHandler(w, m, c, received))
		c.Delegate = m.relay
		m.list, err = memberlist.Create(c)
		return err
	})
	if err == nil {
		p.fillMemberLists(w.Stream("acquaint")) // another name would give other random numbers
	}
	return p, err
}
