package consensus

import (
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"pgregory.net/rapid"
)

// raft must take a follower to have exactly the entries that it has accepted.
func TestSendInParts(t *testing.T) {
	const maxMessage = 1000
	data := make([]byte, 2*maxMessage)
	sizes := rapid.SampledFrom([]int{0, 100, maxMessage / 2, maxMessage, len(data)})
	rapid.Check(t, func(t *rapid.T) {
		last := &raft.Log{Index: 7, Term: 1} // of the follower
		args := raft.AppendEntriesRequest{PrevLogEntry: last.Index, PrevLogTerm: last.Term}
		for i, size := range rapid.SliceOfN(sizes, 1, 64).Draw(t, "sizes") {
			args.Entries = append(args.Entries, &raft.Log{Index: uint64(8 + i), Term: uint64(2 + i), Data: data[:size]})
		}
		var resp raft.AppendEntriesResponse
		err := sendInParts(&args, &resp, maxMessage, func(part *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
			size := 0
			for _, e := range part.Entries {
				size += len(e.Data)
			}
			if size > maxMessage && len(part.Entries) > 1 {
				t.Fatalf("a part has %d bytes in %d entries, want at most %d", size, len(part.Entries), maxMessage)
			}
			if part.PrevLogEntry != last.Index || part.PrevLogTerm != last.Term || part.Entries[0].Index != last.Index+1 {
				t.Fatalf("a part follows entry %d of term %d, want %d of %d", part.PrevLogEntry, part.PrevLogTerm, last.Index, last.Term)
			}
			switch rapid.SampledFrom([]string{"accept", "accept", "accept", "reject", "lose"}).Draw(t, "outcome") {
			case "lose":
				return io.EOF
			case "accept":
				resp.Success = true
				last = part.Entries[len(part.Entries)-1]
			}
			return nil
		})
		matched := args.PrevLogEntry
		if err == nil && resp.Success {
			matched = args.Entries[len(args.Entries)-1].Index
		}
		if matched != last.Index {
			t.Fatalf("sendInParts() reports entries up to %d as stored, want %d", matched, last.Index)
		}
	})
}

func TestDeadlineFollowsProgress(t *testing.T) {
	const chunks = 20
	for reads, want := range map[int]error{chunks: nil, chunks / 2: os.ErrDeadlineExceeded} {
		synctest.Test(t, func(t *testing.T) {
			leader, follower := net.Pipe()
			defer leader.Close()
			go func() {
				for range reads {
					time.Sleep(ioTimeout / 2)
					_, _ = follower.Read(make([]byte, writeChunk))
				}
				_, _ = follower.Write([]byte{1})
			}()
			c := &pacedConn{Conn: leader}
			_ = c.SetDeadline(time.Now().Add(ioTimeout))
			_, err := c.Write(make([]byte, chunks*writeChunk))
			if err == nil {
				_, err = c.Read(make([]byte, 1))
			}
			if !errors.Is(err, want) {
				t.Errorf("call to a slow follower that reads %d of %d chunks = %v, want %v", reads, chunks, err, want)
			}
		})
	}
}
