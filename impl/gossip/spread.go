package gossip

import (
	"encoding/binary"
	"hash/crc32"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/serf"

	"tribune/impl/base/wakeup"
)

// A Spreader gossips serf's messages in packets of their own while an event is among them. memberlist gives serf only
// the room that its own messages leave in a packet, which is none while many members are suspected.
//
// The Spreader and memberlist take messages from the same queue, which counts their transmissions. So a message is sent
// sooner, but not more often: RetransmitMult times for each digit of the number of members. serf hands out its joins and
// leaves before its events, so events cannot crowd those out.
//
// Each Pool runs a Spreader; the type is exported for experiments that need lighter members.
type Spreader struct {
	settings  *memberlist.Config // read-only
	transport memberlist.NodeAwareTransport
	wake      chan struct{}
}

// NewSpreader returns a Spreader for the member with these settings and this transport. It does not support
// settings.Label.
func NewSpreader(settings *memberlist.Config, transport memberlist.NodeAwareTransport) *Spreader {
	return &Spreader{settings: settings, transport: transport, wake: make(chan struct{}, 1)}
}

// Wake tells the Spreader that the member has fired or received a new event. It does not block.
func (s *Spreader) Wake() { wakeup.Send(s.wake) }

// Run gossips the queue of settings.Delegate from each Wake until that queue is empty, with at most GossipNodes packets
// in each GossipInterval. It returns when done is closed. members lists the pool; Run may reorder its result.
func (s *Spreader) Run(done <-chan struct{}, members func() []serf.Member) {
	for {
		select {
		case <-done:
			return
		case <-s.wake:
		}
		// serf reports an event before it queues it, so an empty first round does not mean that the work is done.
		s.gossip(members())
		for busy := true; busy; {
			select {
			case <-done:
				return
			case <-time.After(s.settings.GossipInterval):
				busy = s.gossip(members())
			}
		}
	}
}

// gossip sends one round of packets, and reports whether there was anything to send.
func (s *Spreader) gossip(members []serf.Member) (sent bool) {
	for _, m := range s.targets(members) {
		messages := s.settings.Delegate.GetBroadcasts(messageOverhead, s.room())
		if len(messages) == 0 {
			break
		}
		for part := range slices.Chunk(messages, maxMessages) {
			_ = s.send(m, compound(part)) // gossip tolerates the loss of a packet
		}
		sent = true
	}
	return sent
}

// targets picks up to GossipNodes other live members at random. It reorders members.
func (s *Spreader) targets(members []serf.Member) []serf.Member {
	var targets []serf.Member
	for len(members) > 0 && len(targets) < s.settings.GossipNodes {
		i := rand.N(len(members))
		m := members[i]
		members[0], members[i] = m, members[0]
		members = members[1:]

		// A member that is listed as leaving still runs, and may have returned; see leaving.go.
		isLive := m.Status == serf.StatusAlive || m.Status == serf.StatusLeaving
		if isLive && m.Name != s.settings.Name {
			targets = append(targets, m)
		}
	}
	return targets
}

// memberlist reads packets with several of serf's messages, but exports no way to send one. The layout is:
//
//	compound:  compoundType | number of messages (1 byte) | their lengths (2 bytes each) | userType and message, for each
//	plain:     checksumType | CRC-32 of the compound (4 bytes) | compound
//	encrypted: encryptionVersion | nonce | plain packet in AES-GCM
//
// The transport adds the cluster's label. Compression is optional, and only the WAN pool, which has no events, uses it.
const (
	compoundType = 7
	userType     = 8
	checksumType = 12

	maxMessages        = math.MaxUint8
	packetOverhead     = 1 + crc32.Size + 2 // checksumType, the checksum, compoundType and the number of messages
	messageOverhead    = 2 + 1              // the length and userType
	encryptionOverhead = 1 + 12 + 16        // the version, the nonce and GCM's tag
)

// room returns the number of bytes that a packet has for messages.
func (s *Spreader) room() int {
	room := s.settings.UDPBufferSize - packetOverhead
	if sendsEncrypted(s.settings) {
		room -= encryptionOverhead
	}
	return room
}

// send sends one of memberlist's messages in a packet.
func (s *Spreader) send(to serf.Member, message []byte) error {
	packet := binary.BigEndian.AppendUint32([]byte{checksumType}, crc32.ChecksumIEEE(message))
	packet = append(packet, message...)
	if sendsEncrypted(s.settings) {
		gcm, err := newGCM(s.settings.Keyring.GetPrimaryKey())
		if err != nil {
			return err
		}
		packet = gcm.Seal([]byte{encryptionVersion}, nil, packet, nil)
	}
	_, err := s.transport.WriteToAddress(packet, memberlist.Address{Addr: address(to), Name: to.Name})
	return err
}

// compound returns the message of memberlist that holds up to maxMessages of serf's.
func compound(messages [][]byte) []byte {
	b := []byte{compoundType, byte(len(messages))}
	for _, m := range messages {
		b = binary.BigEndian.AppendUint16(b, uint16(1+len(m)))
	}
	for _, m := range messages {
		b = append(b, userType)
		b = append(b, m...)
	}
	return b
}

// spreadEvents runs the pool's Spreader until serf has shut down. To copy the members of a large pool for each round
// would cost more than the round, so their list is reused until one of them changes.
func (p *Pool) spreadEvents() {
	var members []serf.Member
	p.spreader.Run(p.serf.ShutdownCh(), func() []serf.Member {
		if p.memberChanged.Swap(false) || len(members) <= largePool {
			members = p.serf.Members()
		}
		return members
	})
}
