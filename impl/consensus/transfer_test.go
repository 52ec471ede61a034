package consensus_test

import (
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"tribune/harness/lab"
)

// pausedSnapshot sends the first half of a snapshot up to index, in term 2. finish sends the rest, and reports whether
// the server has installed the snapshot.
func (leader fakeLeader) pausedSnapshot(index uint64) (finish func() bool) {
	const half = 1 << 20 // more than the transport buffers
	firstHalf := strings.NewReader(strings.Repeat("x", half))
	secondHalf, sender := io.Pipe()
	installed := make(chan bool)
	go func() {
		var response raft.InstallSnapshotResponse
		err := leader.transport.InstallSnapshot("s1", leader.target, &raft.InstallSnapshotRequest{
			RPCHeader: leader.header, SnapshotVersion: raft.SnapshotVersionMax, Term: 2, LastLogIndex: index, LastLogTerm: 2,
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

// preVote asks for a pre-vote in term 3 as another server, and returns an error unless it is granted. Like a real candidate,
// it asks again after a moment: raft may see the request before its own timeout.
func (leader fakeLeader) preVote() error {
	request := &raft.RequestPreVoteRequest{Term: 3, LastLogIndex: 9, LastLogTerm: 2,
		RPCHeader: raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("candidate"), Addr: []byte("127.0.0.1:1")}}
	var response raft.RequestPreVoteResponse
	for range 2 {
		if err := leader.transport.RequestPreVote("s1", leader.target, request, &response); err != nil || response.Granted {
			return err
		}
		time.Sleep(300 * time.Millisecond)
	}
	return errors.New("the pre-vote was not granted")
}

func (leader fakeLeader) heartbeat(term uint64) error {
	_, err := leader.tryAppend(term, 0, 0, 0, nil)
	return err
}

// inBackground calls f, and returns a function that waits for its result.
func inBackground(f func() error) (wait func() error) {
	result := make(chan error, 1)
	go func() { result <- f() }()
	return func() error { return <-result }
}

// The election timeout in these tests is 1 s.

func TestSilentSnapshotEnds(t *testing.T) {
	const soon = 100 * time.Millisecond
	laterLeader := func(leader fakeLeader) error { return leader.heartbeat(3) }
	sender := func(leader fakeLeader) error { return leader.heartbeat(2) }
	preVoteBehindHeartbeat := func(leader fakeLeader) error {
		defer inBackground(func() error { return leader.heartbeat(2) })()
		time.Sleep(soon)
		return leader.preVote()
	}
	for name, c := range map[string]struct {
		request          func(fakeLeader) error
		sentAt, answered time.Duration // since the last bytes of the snapshot
		refused          bool
	}{
		"later leader":                {laterLeader, soon, time.Second, false},
		"later leader, after a while": {laterLeader, 5 * time.Second, 5 * time.Second, false},
		"pre-vote":                    {fakeLeader.preVote, soon, time.Second, false},
		"pre-vote behind a heartbeat": {preVoteBehindHeartbeat, soon, time.Second, false},
		"heartbeat of the sender":     {sender, 25 * time.Second, 30 * time.Second, true},
	} {
		onMachine(t, name, func(t *testing.T, _ *lab.Machine) {
			const tolerance = 500 * time.Millisecond
			n, _, leader := startFollowerIn(t, raftDir)
			defer stop(t, n)
			leader.append(2, 0, 0, 0, nil)
			start := time.Now()
			finish := leader.pausedSnapshot(9)
			defer finish()
			time.Sleep(c.sentAt)
			err := c.request(leader)
			at := time.Since(start)
			if (err != nil) != c.refused || at < c.answered || at > c.answered+tolerance {
				t.Errorf("the request returned %v after %v, want a response after %v (an error: %t)", err, at, c.answered, c.refused)
			}
		})
	}
}

func TestPausingSnapshotIsInstalled(t *testing.T) {
	for name, c := range map[string]struct {
		pause    time.Duration
		send     func(fakeLeader, uint64, time.Duration) bool
		attempts int
	}{
		"long pause":             {8 * time.Second, fakeLeader.sendSnapshotWithPause, 1},
		"overtaken, short pause": {700 * time.Millisecond, fakeLeader.sendOvertakenSnapshot, 1},
		"overtaken, long pause":  {3 * time.Second, fakeLeader.sendOvertakenSnapshot, 3}, // with limits of 1, 2 and 4 s
	} {
		onMachine(t, name, func(t *testing.T, _ *lab.Machine) {
			n, _, leader := startFollowerIn(t, raftDir)
			defer stop(t, n)
			for attempt := 1; attempt <= c.attempts; attempt++ {
				if got, want := c.send(leader, 9, c.pause), attempt == c.attempts; got != want {
					t.Errorf("attempt %d: InstallSnapshot() succeeded = %t, want %t", attempt, got, want)
				}
			}
		})
	}
}

func TestInstalledSnapshotResetsTheLimit(t *testing.T) {
	onMachine(t, "reset", func(t *testing.T, _ *lab.Machine) {
		n, _, leader := startFollowerIn(t, raftDir)
		defer stop(t, n)
		// The pause lies between the first limit of 1 s and the second of 2 s.
		const pause = 1500 * time.Millisecond
		for i, want := range []bool{false, true, false} {
			index := uint64(9 + i) // a snapshot that the server already has would count as installed
			if got := leader.sendOvertakenSnapshot(index, pause); got != want {
				t.Errorf("attempt %d: InstallSnapshot() succeeded = %t, want %t", i+1, got, want)
			}
		}
	})
}

// sendSnapshotWithPause reports whether the server installs a snapshot whose sender pauses halfway.
func (leader fakeLeader) sendSnapshotWithPause(index uint64, pause time.Duration) bool {
	finish := leader.pausedSnapshot(index)
	time.Sleep(pause)
	return finish()
}

// sendOvertakenSnapshot is like sendSnapshotWithPause, but a candidate calls during the pause.
func (leader fakeLeader) sendOvertakenSnapshot(index uint64, pause time.Duration) bool {
	finish := leader.pausedSnapshot(index)
	time.Sleep(100 * time.Millisecond)
	awaitCandidate := inBackground(leader.preVote)
	time.Sleep(pause)
	installed := finish()
	_ = awaitCandidate() // its result depends on the snapshot's
	return installed
}
