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
	noBuddy bool                      // a probe of a suspect does not carry the suspicion
	blocked chan struct{}             // closed when the member is unblocked; nil: it is not blocked
	cut     bool                      // packets are lost while it is blocked; otherwise they wait
	sent    int                       // number of packets sent
	bytes   int                       // their size, including any CRC that filter removed
}

func newFaultyTransport(t memberlist.NodeAwareTransport) *faultyTransport {
	w := &faultyTransport{NodeAwareTransport: t, packets: make(chan *memberlist.Packet), done: make(chan struct{})}
	go w.receive()
	return w
}

func (w *faultyTransport) receive() {
	for {
		select {
		case p := <-w.NodeAwareTransport.PacketCh():
			if w.wait() {
				continue
			}
			select {
			case w.packets <- p:
			case <-w.done:
				return
			}
		case <-w.done:
			return
		}
	}
}

// block delays the member's packets in both directions, and its outgoing connections, until the returned function is
// called. With cut, packets are dropped and outgoing connections time out instead.
func (w *faultyTransport) block(cut bool) (release func()) {
	c := make(chan struct{})
	w.mu.Lock()
	defer w.mu.Unlock()
	w.blocked, w.cut = c, cut
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.blocked = nil
		close(c)
	}
}

// wait blocks until the member is unblocked. If the member is cut off instead, wait returns true at once, and the
// caller drops the packet.
func (w *faultyTransport) wait() (lost bool) {
	w.mu.Lock()
	blocked, cut := w.blocked, w.cut
	w.mu.Unlock()
	if blocked == nil || cut {
		return blocked != nil
	}
	select {
	case <-blocked:
	case <-w.done:
	}
	return false
}

// PacketCh implements memberlist.Transport.
func (w *faultyTransport) PacketCh() <-chan *memberlist.Packet { return w.packets }

// WriteToAddress implements memberlist.NodeAwareTransport.
func (w *faultyTransport) WriteToAddress(b []byte, to memberlist.Address) (time.Time, error) {
	if w.wait() {
		return time.Now(), nil
	}
	w.mu.Lock()
	hadCRC := b[0] == hasCRCMsg
	b = w.filter(b)
	if len(b) > 0 {
		w.sent++
		w.bytes += len(b)
		if hadCRC && b[0] != hasCRCMsg { // or members that filter would seem to send less than others
			w.bytes += crcHeader
		}
	}
	w.mu.Unlock()
	if len(b) == 0 {
		return time.Now(), nil
	}
	return w.NodeAwareTransport.WriteToAddress(b, to)
}

// DialAddressTimeout implements memberlist.NodeAwareTransport.
func (w *faultyTransport) DialAddressTimeout(to memberlist.Address, timeout time.Duration) (net.Conn, error) {
	if w.wait() {
		time.Sleep(timeout)
		return nil, os.ErrDeadlineExceeded
	}
	return w.NodeAwareTransport.DialAddressTimeout(to, timeout)
}

// Shutdown implements memberlist.Transport.
func (w *faultyTransport) Shutdown() error {
	w.once.Do(func() { close(w.done) })
	return w.NodeAwareTransport.Shutdown()
}

// filter removes messages from a packet, and with keep or noBuddy also its CRC; the result may be empty.
func (w *faultyTransport) filter(b []byte) []byte {
	if w.keep == nil && !w.noBuddy {
		return b
	}
	if b[0] == hasCRCMsg {
		b = b[crcHeader:]
	}
	if b[0] != compoundMsg {
		if w.keep != nil && !w.keep(b) {
			return nil
		}
		return b
	}
	all := split(b)
	if w.noBuddy && len(all) == 2 && all[0][0] == pingMsg && all[1][0] == suspectMsg && subject(all[0]) == subject(all[1]) {
		return all[0]
	}
	if w.keep == nil {
		return b
	}
	var kept [][]byte
	for _, m := range all {
		if w.keep(m) {
			kept = append(kept, m)
		}
	}
	return join(kept)
}

// split decodes a compound packet: its type, the number of messages, their lengths in
// two bytes each, the messages.
func split(b []byte) (all [][]byte) {
	count := int(b[1])
	lengths, rest := b[2:2+2*count], b[2+2*count:]
	for i := range count {
		n := int(binary.BigEndian.Uint16(lengths[2*i:]))
		all = append(all, rest[:n])
		rest = rest[n:]
	}
	return all
}

func join(all [][]byte) []byte {
	switch len(all) {
	case 0:
		return nil
	case 1:
		return all[0]
	}
	b := []byte{compoundMsg, byte(len(all))}
	for _, m := range all {
		b = binary.BigEndian.AppendUint16(b, uint16(len(m)))
	}
	for _, m := range all {
		b = append(b, m...)
	}
	return b
}

// subject returns the member that a probe or a suspicion is about.
func subject(message []byte) string {
	var m struct{ Node string }
	if codec.NewDecoderBytes(message[1:], &codec.MsgpackHandle{}).Decode(&m) != nil {
		return ""
	}
	return m.Node
}
