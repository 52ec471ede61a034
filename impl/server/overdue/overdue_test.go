package overdue

import (
	"testing"
	"testing/synctest"
	"time"
)

const (
	timeout = 5 * time.Second
	term    = 7
	never   = time.Duration(-1)
	// shunTime is how long the fake refuses a leader.
	shunTime = 4 * time.Second
)

// follower is one of three servers. It is in order, and its peer agrees with any charge, until a test changes that.
type follower struct {
	judge Judge

	waitingSince time.Time // zero: the leader responds
	peer         Poll
	cannotVote   bool
	isFull       bool
	shunEnd      time.Time

	polls, roomTests int
}

func newFollower() *follower {
	f := &follower{peer: Poll{Responses: []Charge{{term, timeout}}, Needed: 1}}
	f.judge.Begin(term, timeout)
	return f
}

func (f *follower) Wait() time.Duration {
	if f.waitingSince.IsZero() {
		return 0
	}
	return time.Since(f.waitingSince)
}

func (f *follower) Poll(deadline time.Time) Poll {
	f.polls++
	if time.Now().After(deadline) {
		return Poll{Needed: f.peer.Needed}
	}
	return f.peer
}

func (f *follower) CanVote() bool { return !f.cannotVote }

func (f *follower) HasRoom() bool {
	f.roomTests++
	return !f.isFull
}

func (f *follower) Shun(time.Duration) bool {
	f.shunEnd = time.Now().Add(shunTime)
	return true
}

func (f *follower) Shuns() bool { return time.Now().Before(f.shunEnd) }

func (f *follower) leaderHangs() { f.waitingSince = time.Now() }

func (f *follower) leaderResponds() { f.waitingSince = time.Time{} }

// nextTerm gives the follower a new leader, which responds. The fake peer keeps the number of the term.
func (f *follower) nextTerm() {
	f.judge.End()
	f.judge.Begin(term, timeout)
	f.shunEnd = time.Time{}
	f.leaderResponds()
}

// run applies the rule for at most d. It returns the time until the follower shuns its leader, or never.
func (f *follower) run(d time.Duration) time.Duration {
	for start := time.Now(); time.Since(start) < d; {
		time.Sleep(CheckInterval)
		f.judge.Check(f, time.Now())
		if f.Shuns() {
			return time.Since(start)
		}
	}
	return never
}

func TestTimeUntilDeposition(t *testing.T) {
	// interrupt lets the leader hang for 3 s, and puts the follower out of order for the last check of that time.
	interrupt := func(f *follower, fail func()) {
		f.run(3*time.Second - CheckInterval)
		healthy := f.peer
		fail()
		f.run(CheckInterval)
		f.peer = healthy
		f.cannotVote = false
	}
	for name, c := range map[string]struct {
		prepare func(f *follower) // the leader has just begun to hang
		want    time.Duration
	}{
		"a sick leader":            {func(*follower) {}, timeout},
		"a healthy leader":         {(*follower).leaderResponds, never},
		"the peer is content":      {func(f *follower) { f.peer.Responses = []Charge{{}} }, never},
		"it charges another term":  {func(f *follower) { f.peer.Responses = []Charge{{term - 1, timeout}} }, never},
		"it does not respond":      {func(f *follower) { f.peer.Responses = nil }, never},
		"one of two peers agrees":  {func(f *follower) { f.peer = Poll{[]Charge{{term, timeout}, {}}, 2} }, never},
		"two of three peers agree": {func(f *follower) { f.peer = Poll{[]Charge{{term, timeout}, {}, {term, timeout}}, 2} }, timeout},
		"a slow disk here":         {func(f *follower) { f.cannotVote = true }, never},
		"a full disk here":         {func(f *follower) { f.isFull = true }, never},
		"the peer was away":        {func(f *follower) { interrupt(f, func() { f.peer.Responses = nil }) }, timeout},
		"the disk was slow":        {func(f *follower) { interrupt(f, func() { f.cannotVote = true }) }, timeout},
		"this machine was paused": {func(f *follower) {
			due := time.Now().Add(CheckInterval)
			time.Sleep(2 * timeout)
			f.judge.Check(f, due)
		}, timeout},
		"a new leader": {func(f *follower) {
			f.nextTerm()
			f.leaderHangs()
		}, connectTime + timeout},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFollower()
				f.run(2 * connectTime)
				f.leaderHangs()
				c.prepare(f)
				if got := f.run(time.Minute); got != c.want {
					t.Errorf("the follower shuns its leader after %v, want %v (%v: never)", got, c.want, never)
				}
			})
		})
	}
}

func TestSlowLeaderStays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFollower()
		for range 20 {
			f.leaderHangs()
			if got := f.run(timeout - CheckInterval); got != never {
				t.Fatalf("the follower shuns a leader that responds within the timeout, after %v", got)
			}
		}
		if got := f.judge.Charge(); got != (Charge{}) || f.roomTests > 0 {
			t.Errorf("Charge() = %+v after %d tests of free space, want neither", got, f.roomTests)
		}
	})
}

func TestPromptLeaderCostsNoPoll(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFollower()
		f.run(time.Minute)
		if f.polls > 0 {
			t.Errorf("the follower has polled its peers %d times, want never", f.polls)
		}
	})
}

func TestChargeStandsForATimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFollower()
		f.peer.Responses = []Charge{{}}
		f.leaderHangs()
		f.run(2 * timeout)
		f.leaderResponds()
		f.run(timeout - CheckInterval)
		if got, want := f.judge.Charge(), (Charge{term, timeout}); got != want || f.roomTests != 1 {
			t.Errorf("just before a timeout: Charge() = %+v after %d tests of free space, want %+v after one", got, f.roomTests, want)
		}
		f.run(CheckInterval)
		if got := f.judge.Charge(); got != (Charge{}) {
			t.Errorf("a timeout after the response: Charge() = %+v, want none", got)
		}
	})
}

func TestChargeStandsWhileTheLeaderIsShunned(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFollower()
		f.leaderHangs()
		f.run(time.Minute)
		f.leaderResponds()
		f.run(CheckInterval)
		if got, want := f.judge.Charge(), (Charge{term, timeout}); got != want {
			t.Errorf("Charge() = %+v, want %+v", got, want)
		}
		f.judge.End()
		if got := f.judge.Charge(); got != (Charge{}) {
			t.Errorf("after End, Charge() = %+v, want none", got)
		}
	})
}

func TestEachDepositionDoublesTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFollower()
		for i, c := range []struct{ calm, peerLimit, want time.Duration }{
			{2 * time.Second, timeout, timeout},
			{2 * time.Second, timeout, 2 * timeout},
			{50 * time.Second, timeout, 4 * timeout},
			{calmTime + time.Second, 3 * timeout, timeout},
			{2 * time.Second, timeout, 6 * timeout}, // the peer had seen more depositions
		} {
			f.nextTerm()
			f.run(c.calm)
			f.peer.Responses = []Charge{{term, c.peerLimit}}
			f.leaderHangs()
			if got := f.run(time.Hour); got != c.want {
				t.Errorf("leader %d is shunned after %v, want %v", i+1, got, c.want)
			}
		}
	})
}
