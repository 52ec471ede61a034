package consensus

import (
	"net"
	"slices"
	"time"

	"github.com/hashicorp/raft"
)

// raft puts a number of entries of any size into a message, and gives each message the same time. A follower behind a
// link that is too slow for that would never catch up. So messages are split by size, and their deadlines follow their
// progress.

const (
	// reportInterval is how long the parts of a request are sent before raft learns of them, and can commit them.
	reportInterval = 2 * time.Second

	writeChunk = 64 << 10 // bytes that are written under one deadline
	// Written bytes may still be in the buffers of the network. Up to maxBuffered of them get the time that they
	// take at minRate.
	maxBuffered = 4 << 20
	minRate     = 64 << 10 // bytes per second
)

// sendInParts sends the entries of args in messages of up to maxMessage bytes, or of one entry. If the follower has
// accepted only the first ones, it reports success and removes the others from args, from which raft 1.8 takes the
// follower's new position.
func sendInParts(args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse, maxMessage int,
	send func(*raft.AppendEntriesRequest, *raft.AppendEntriesResponse) error) error {
	if len(firstPart(args.Entries, maxMessage)) == len(args.Entries) {
		return send(args, resp)
	}
	start := time.Now()
	part := *args
	part.Entries = firstPart(args.Entries, maxMessage)
	if err := send(&part, resp); err != nil || !resp.Success {
		return err
	}
	accepted := len(part.Entries)
	for accepted < len(args.Entries) && time.Since(start) < reportInterval {
		previous := args.Entries[accepted-1]
		part.PrevLogEntry = previous.Index
		part.PrevLogTerm = previous.Term
		part.Entries = firstPart(args.Entries[accepted:], maxMessage)
		var next raft.AppendEntriesResponse
		if err := send(&part, &next); err != nil || !next.Success {
			break // raft's next request begins with this part, and finds the cause
		}
		*resp = next
		accepted += len(part.Entries)
	}
	args.Entries = args.Entries[:accepted]
	return nil
}

// firstPart returns the leading entries that fit into one message.
func firstPart(entries []*raft.Log, maxMessage int) []*raft.Log {
	size := 0
	for i, e := range entries {
		size += len(e.Data)
		if size > maxMessage && i > 0 {
			return entries[:i]
		}
	}
	return entries
}

// pacedStream makes raft's outgoing connections pacedConns.
type pacedStream struct{ raft.StreamLayer }

// Dial implements raft.StreamLayer.
func (s pacedStream) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	c, err := s.StreamLayer.Dial(address, timeout)
	if err != nil {
		return nil, err
	}
	return &pacedConn{Conn: c, timeout: ioTimeout}, nil
}

// A pacedConn moves its deadline as a message is written. It serves one call at a time.
type pacedConn struct {
	net.Conn
	timeout time.Duration // for the response; longer for a snapshot, which the peer must load
	written int           // bytes of the current message, up to maxBuffered
}

// SetDeadline begins a message.
func (c *pacedConn) SetDeadline(t time.Time) error {
	c.timeout = time.Until(t)
	c.written = 0
	return nil
}

func (c *pacedConn) Write(b []byte) (total int, err error) {
	for chunk := range slices.Chunk(b, writeChunk) {
		if err := c.SetWriteDeadline(c.drained().Add(ioTimeout)); err != nil {
			return total, err
		}
		n, err := c.Conn.Write(chunk)
		total += n
		c.written = min(c.written+n, maxBuffered)
		if err != nil {
			return total, err
		}
	}
	return total, c.SetReadDeadline(c.drained().Add(c.timeout))
}

// drained returns the time by which the peer should have received what was written.
func (c *pacedConn) drained() time.Time {
	return time.Now().Add(time.Duration(c.written/minRate) * time.Second)
}
