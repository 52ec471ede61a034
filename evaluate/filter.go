package evaluate

import (
	"encoding/binary"
	"net"
	"os"
	"sync"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/memberlist"
)

// memberlist's message types that matter here (memberlist/net.go).
const (
	pingMsg     = 0
	suspectMsg  = 3
	aliveMsg    = 4
	deadMsg     = 5
	compoundMsg = 7
	userMsg     = 8
	hasCRCMsg   = 12
	crcHeader   = 5 // bytes: the type and a CRC-32, which receivers do not require
)

// faultyTransport wraps a member's transport, so that an experiment can block, filter and count its packets.
type faultyTransport struct {
	memberlist.NodeAwareTransport
	packets chan *memberlist.Packet
	done    chan struct{}
	once    sync.Once

	mu      sync.Mutex                // guards the fields below
	keep    func(message []byte) bool // selects the messages to send; nil: all
	noBuddy bool                      // disables Lifeguard's Buddy System: a probe of a suspect omits the suspicion
	blocked chan struct{}             // closed when the member is unblocked; nil: it is not blocked
	drop    bool                      // packets are dropped while it is blocked; otherwise they are delayed
	sent    int                       // number of packets sent
	bytes   int                       // their size, including any CRC that filter removed
}

func newFaultyTransport(inner memberlist.NodeAwareTransport) *faultyTransport {
	t := &faultyTransport{NodeAwareTransport: inner, packets: make(chan *memberlist.Packet), done: make(chan struct{})}
	go t.receive()
	return t
}

func (t *faultyTransport) receive() {
	for {
		select {
		case p := <-t.NodeAwareTransport.PacketCh():
			if t.wait() {
				continue
			}
			select {
			case t.packets <- p:
			case <-t.done:
				return
			}
		case <-t.done:
			return
		}
	}
}

// block delays the member's packets in both directions, and its outgoing connections, until the returned function is
// called. With drop, packets are dropped and outgoing connections time out instead.
func (t *faultyTransport) block(drop bool) (release func()) {
	c := make(chan struct{})
	t.mu.Lock()
	defer t.mu.Unlock()
	t.blocked, t.drop = c, drop
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.blocked = nil
		close(c)
	}
}

// wait blocks until the member is unblocked or the transport is shut down. If the member's packets are being dropped,
// it returns true at once.
func (t *faultyTransport) wait() (dropped bool) {
	t.mu.Lock()
	blocked, drop := t.blocked, t.drop
	t.mu.Unlock()
	if blocked == nil || drop {
		return blocked != nil
	}
	select {
	case <-blocked:
	case <-t.done:
	}
	return false
}

// PacketCh implements memberlist.Transport.
func (t *faultyTransport) PacketCh() <-chan *memberlist.Packet { return t.packets }

// WriteToAddress implements memberlist.NodeAwareTransport.
func (t *faultyTransport) WriteToAddress(b []byte, to memberlist.Address) (time.Time, error) {
	if t.wait() {
		return time.Now(), nil
	}
	t.mu.Lock()
	hadCRC := b[0] == hasCRCMsg
	b = t.filter(b)
	if len(b) > 0 {
		t.sent++
		t.bytes += len(b)
		if hadCRC && b[0] != hasCRCMsg { // count the removed CRC, so that byte counts stay comparable
			t.bytes += crcHeader
		}
	}
	t.mu.Unlock()
	if len(b) == 0 {
		return time.Now(), nil
	}
	return t.NodeAwareTransport.WriteToAddress(b, to)
}

// DialAddressTimeout implements memberlist.NodeAwareTransport.
func (t *faultyTransport) DialAddressTimeout(to memberlist.Address, timeout time.Duration) (net.Conn, error) {
	if t.wait() {
		time.Sleep(timeout)
		return nil, os.ErrDeadlineExceeded
	}
	return t.NodeAwareTransport.DialAddressTimeout(to, timeout)
}

// Shutdown implements memberlist.Transport.
func (t *faultyTransport) Shutdown() error {
	t.once.Do(func() { close(t.done) })
	return t.NodeAwareTransport.Shutdown()
}

// filter applies keep and noBuddy to a packet. If either is set, it also removes the CRC. The result may be empty.
func (t *faultyTransport) filter(b []byte) []byte {
	if t.keep == nil && !t.noBuddy {
		return b
	}
	if b[0] == hasCRCMsg {
		b = b[crcHeader:]
	}
	if b[0] != compoundMsg {
		if t.keep != nil && !t.keep(b) {
			return nil
		}
		return b
	}
	msgs := split(b)
	if t.noBuddy && len(msgs) == 2 && msgs[0][0] == pingMsg && msgs[1][0] == suspectMsg &&
		targetMember(msgs[0]) == targetMember(msgs[1]) {
		return msgs[0]
	}
	if t.keep == nil {
		return b
	}
	var kept [][]byte
	for _, m := range msgs {
		if t.keep(m) {
			kept = append(kept, m)
		}
	}
	return join(kept)
}

// split decodes a compound packet: its type, the number of messages, their lengths in
// two bytes each, and the messages.
func split(b []byte) (msgs [][]byte) {
	count := int(b[1])
	lengths, rest := b[2:2+2*count], b[2+2*count:]
	for i := range count {
		n := int(binary.BigEndian.Uint16(lengths[2*i:]))
		msgs = append(msgs, rest[:n])
		rest = rest[n:]
	}
	return msgs
}

// join is the inverse of split, except that it returns a single message as it is, and nil for none.
func join(msgs [][]byte) []byte {
	switch len(msgs) {
	case 0:
		return nil
	case 1:
		return msgs[0]
	}
	b := []byte{compoundMsg, byte(len(msgs))}
	for _, m := range msgs {
		b = binary.BigEndian.AppendUint16(b, uint16(len(m)))
	}
	for _, m := range msgs {
		b = append(b, m...)
	}
	return b
}

// targetMember returns the member that a probe or a suspicion is about.
func targetMember(message []byte) string {
	var m struct{ Node string }
	if codec.NewDecoderBytes(message[1:], &codec.MsgpackHandle{}).Decode(&m) != nil {
		return ""
	}
	return m.Node
}
