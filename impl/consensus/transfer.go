package consensus

import (
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// raft reads a snapshot on its main goroutine and sets no deadline. So a sender that hangs would keep this server from
// voting for the next leader, and from following it.
//
// Silence alone does not show that the sender is gone: on a lossy link, TCP may pause for many seconds, and a transfer
// that always starts over would never end. So the short limit applies only once another request has overtaken the transfer.

const (
	// snapshotSilence is how long raft waits for the next bytes of a snapshot that no request has overtaken.
	snapshotSilence = 30 * time.Second
	// silenceCheckInterval is how often a read that waits looks at its limit.
	silenceCheckInterval = 100 * time.Millisecond
)

// errSilentSender ends a transfer whose next bytes did not come in time.
var errSilentSender = errors.New("the sender of the snapshot is silent")

// A transfer is the data of an InstallSnapshot RPC, as raft reads them.
type transfer struct {
	term            uint64        // of the sender
	data            net.Conn      // a pipe, since the transport's reader has no deadline
	electionTimeout time.Duration // replaces snapshotSilence once the transfer is overtaken
	overtaken       atomic.Bool
	done            chan struct{} // closed when raft has responded
}

// beginTransfer makes raft read the data of an InstallSnapshot RPC from the returned transfer.
func (t serialTransport) beginTransfer(rpc *raft.RPC) *transfer {
	reader, writer := net.Pipe()
	tr := &transfer{term: claimsOf(*rpc).term, data: reader, electionTimeout: t.node.timeout, done: make(chan struct{})}
	source, out := rpc.Reader, rpc.RespChan
	copied := make(chan struct{})
	t.wg.Go(func() {
		defer close(copied)
		_, _ = io.Copy(writer, source) // after an error, raft finds the snapshot too short
		_ = writer.Close()
		_, _ = io.Copy(io.Discard, source)
	})
	responses := make(chan raft.RPCResponse, 1)
	t.wg.Go(func() {
		select {
		case resp := <-responses:
			close(tr.done)
			_ = reader.Close()
			<-copied    // after the response, the transport reads from the connection again
			out <- resp // the channel is buffered
		case <-t.stop:
			_ = reader.Close()
		}
	})
	rpc.Reader = tr
	rpc.RespChan = responses
	return tr
}

// Read implements io.Reader. After errSilentSender, every read fails at once.
func (tr *transfer) Read(b []byte) (int, error) {
	start := time.Now()
	for time.Since(start) < tr.silenceLimit() {
		_ = tr.data.SetReadDeadline(time.Now().Add(silenceCheckInterval)) // if the pipe is closed, Read says so
		n, err := tr.data.Read(b)
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			return n, err
		}
	}
	_ = tr.data.Close()
	return 0, errSilentSender
}

func (tr *transfer) silenceLimit() time.Duration {
	if tr.overtaken.Load() {
		return min(tr.electionTimeout, snapshotSilence)
	}
	return snapshotSilence
}

// isOvertakenBy reports whether a request suggests that the transfer will not be completed. The request need not have
// been admitted, since it only shortens the wait for a silent sender.
func (tr *transfer) isOvertakenBy(rpc raft.RPC) bool {
	// A pre-vote names the next term. It counts, since the next leader may need this server's vote.
	isOfLaterTerm := claimsOf(rpc).term > tr.term
	// A leader sends one snapshot at a time, so it has given up on the first.
	_, isNextAttempt := rpc.Command.(*raft.InstallSnapshotRequest)
	return isOfLaterTerm || isNextAttempt
}

// awaitTransfer waits until raft has responded to a transfer. It appends the requests that arrive meanwhile to waiting,
// and returns the result. Each connection has at most one request there. If t stops, the result is empty.
func (t serialTransport) awaitTransfer(tr *transfer, waiting []raft.RPC) []raft.RPC {
	for {
		if slices.ContainsFunc(waiting, tr.isOvertakenBy) {
			tr.overtaken.Store(true)
		}
		select {
		case rpc := <-t.NetworkTransport.Consumer():
			waiting = append(waiting, rpc)
		case <-tr.done:
			return waiting
		case <-t.stop:
			return nil
		}
	}
}
