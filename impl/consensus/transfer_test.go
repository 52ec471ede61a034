package consensus_test

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"tribune/harness/lab"
)

// pausedSnapshot sends the first half of a snapshot in term 2. finish sends the rest, and reports whether the server has
// installed the snapshot.
func (leader fakeLeader) pausedSnapshot() (finish func() bool) {
	const half = 1 << 20 // more than the transport buffers
	firstHalf := strings.NewReader(strings.Repeat("x", half))
	secondHalf, sender := io.Pipe()
	installed := make(chan bool)
	go func() {
		var response raft.InstallSnapshotResponse
		err := leader.transport.InstallSnapshot("s1", leader.target, &raft.InstallSnapshotRequest{
			RPCHeader: leader.header, SnapshotVersion: raft.SnapshotVersionMax, Term: 2, LastLogIndex: 9, LastLogTerm: 2,
			Configuration: raft.EncodeConfiguration(raft.Configuration{}), Size: 2 * half,
		}, &response, io.MultiReader(firstHalf, secondHalf))
		_ = secondHalf.Close()
		installed <- err == nil && response.Success
	}()
	return func() bool {
		_, _ = sender.Write(make([]byte, half)) // fails if the transport has given up
		_ = sender.Close()
		return <-installed
	}
}

func TestRequestOvertakesSilentSnapshot(t *testing.T) {
	heartbeat := func(term uint64) func(fakeLeader) error {
		return func(leader fakeLeader) error {
			_, err := leader.tryAppend(term, 0, 0, 0, nil)
			return err
		}
	}
	preVote := func(leader fakeLeader) error {
		request := &raft.RequestPreVoteRequest{RPCHeader: leader.header, Term: 3}
		return leader.transport.RequestPreVote("s1", leader.target, request, &raft.RequestPreVoteResponse{})
	}
	nextAttempt := func(leader fakeLeader) error {
		_, err := leader.tryInstall(2, 9, 2, "nine")
		return err
	}
	// The election timeout is 1 s.
	for name, c := range map[string]struct {
		request          func(fakeLeader) error
		sentAt, answered time.Duration // since the last bytes of the snapshot
	}{
		"later leader":                {heartbeat(3), 100 * time.Millisecond, time.Second},
		"later leader, after a while": {heartbeat(3), 5 * time.Second, 5 * time.Second},
		"pre-vote":                    {preVote, 100 * time.Millisecond, time.Second},
		"next attempt":                {nextAttempt, 100 * time.Millisecond, time.Second},
		"heartbeat of the sender":     {heartbeat(2), 25 * time.Second, 30 * time.Second},
	} {
		onMachine(t, name, func(t *testing.T, _ *lab.Machine) {
			const tolerance = 500 * time.Millisecond
			n, _, leader := startFollowerIn(t, raftDir)
			defer stop(t, n)
			start := time.Now()
			finish := leader.pausedSnapshot()
			defer finish()
			time.Sleep(c.sentAt)
			err := c.request(leader)
			if at := time.Since(start); err != nil || at < c.answered || at > c.answered+tolerance {
				t.Errorf("the request returned %v after %v, want a response after %v", err, at, c.answered)
			}
		})
	}
}

// A heartbeat of the old leader waits before the request of the new one.
func TestRequestOvertakesSilentSnapshotBehindHeartbeat(t *testing.T) {
	onMachine(t, "follower", func(t *testing.T, _ *lab.Machine) {
		n, f, leader := startFollowerIn(t, raftDir)
		defer stop(t, n)
		defer leader.pausedSnapshot()()
		time.Sleep(100 * time.Millisecond)
		heartbeat := make(chan error)
		go func() {
			_, err := leader.tryAppend(2, 0, 0, 0, nil)
			heartbeat <- err
		}()
		time.Sleep(100 * time.Millisecond)
		if ok, err := leader.tryAppend(3, 0, 0, 1, entries(3, 1, 1)); ok {
			f.waitFor(t, "1 of 3")
		} else {
			t.Errorf("AppendEntries() of the next leader = false, %v; want success", err)
		}
		if err := <-heartbeat; err != nil {
			t.Errorf("the heartbeat returned %v, want a response", err)
		}
	})
}

func TestSnapshotOutlastsPauseWithoutLaterTerm(t *testing.T) {
	onMachine(t, "follower", func(t *testing.T, _ *lab.Machine) {
		const pause = 8 * time.Second // several election timeouts
		n, _, leader := startFollowerIn(t, raftDir)
		defer stop(t, n)
		finish := leader.pausedSnapshot()
		time.Sleep(pause)
		if !finish() {
			t.Errorf("InstallSnapshot() with a pause of %v was refused, want success", pause)
		}
	})
}
