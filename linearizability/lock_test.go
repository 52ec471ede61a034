package linearizability_test

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"tribune/linearizability"
)

type lockOp = linearizability.LockOp

func lockCall(kind linearizability.LockKind, session string, done bool, call, ret time.Duration) lockOp {
	return lockOp{Client: int(session[0]), Kind: kind, Session: session, Done: done, Outcome: ok, Call: call, Return: ret}
}

func acquire(session string, done bool, call, ret time.Duration) lockOp {
	return lockCall(linearizability.LockAcquire, session, done, call, ret)
}

func release(session string, done bool, call, ret time.Duration) lockOp {
	return lockCall(linearizability.LockRelease, session, done, call, ret)
}

func renew(session string, alive bool, call, ret time.Duration) lockOp {
	return lockCall(linearizability.LockRenew, session, alive, call, ret)
}

func destroy(session string, call, ret time.Duration) lockOp {
	return lockCall(linearizability.LockDestroy, session, true, call, ret)
}

func TestLockVerdicts(t *testing.T) {
	read := func(holder string, token uint64, call, ret time.Duration) lockOp {
		return lockOp{
			Client: 999, Kind: linearizability.LockRead, Holder: holder, Token: token, Outcome: ok, Call: call, Return: ret,
		}
	}
	unknownOutcome := func(o lockOp) lockOp {
		o.Outcome, o.Done = unknown, false
		return o
	}
	sessionEnded := func(o lockOp) lockOp {
		o.Gone = true
		return o
	}
	for _, c := range []struct {
		name    string
		want    linearizability.Verdict
		history []lockOp
	}{
		{"one holder after the other", holds, []lockOp{
			acquire("a", true, 0, 1), read("a", 1, 2, 3), release("a", true, 4, 5), acquire("b", true, 6, 7), read("b", 2, 8, 9),
		}},
		{"two live holders", violated,
			[]lockOp{acquire("a", true, 0, 1), acquire("b", true, 2, 3), renew("a", true, 4, 5)}},
		{"second holder after the first session ended", holds,
			[]lockOp{acquire("a", true, 0, 1), acquire("b", true, 2, 3), read("b", 2, 4, 5), renew("a", false, 6, 7)}},
		{"first holder reappears", violated,
			[]lockOp{acquire("a", true, 0, 1), acquire("b", true, 2, 3), read("a", 1, 4, 5)}},
		{"token that does not increase", violated,
			[]lockOp{acquire("a", true, 0, 1), release("a", true, 2, 3), acquire("b", true, 4, 5), read("b", 1, 6, 7)}},
		{"token that skips a number", violated, []lockOp{acquire("a", true, 0, 1), read("a", 2, 6, 7)}},
		{"acquired again by its holder", holds,
			[]lockOp{acquire("a", true, 0, 1), acquire("a", true, 2, 3), read("a", 1, 4, 5)}},
		{"refused while free", violated,
			[]lockOp{acquire("a", true, 0, 1), release("a", true, 2, 3), acquire("b", false, 4, 5)}},
		{"refused in a lock-delay", holds,
			[]lockOp{acquire("a", true, 0, 1), destroy("a", 2, 3), acquire("b", false, 4, 5), acquire("b", true, 6, 7)}},
		{"refused to its holder", violated,
			[]lockOp{acquire("a", true, 0, 1), acquire("a", false, 2, 3), read("a", 1, 4, 5)}},
		{"acquired by a destroyed session", violated, []lockOp{destroy("a", 0, 1), acquire("a", true, 2, 3)}},
		{"ended session is renewed", violated,
			[]lockOp{sessionEnded(acquire("a", false, 0, 1)), renew("a", true, 2, 3)}},
		{"released by another session", violated, []lockOp{acquire("a", true, 0, 1), release("b", true, 2, 3)}},
		{"held by a destroyed session", violated,
			[]lockOp{acquire("a", true, 0, 1), destroy("a", 2, 3), read("a", 1, 4, 5)}},
		{"acquisition with an unknown outcome takes effect late", holds,
			[]lockOp{unknownOutcome(acquire("a", true, 0, 1)), read("", 0, 2, 3), acquire("b", false, 4, 5),
				read("a", 1, 6, 7)}},
		{"acquisition with an unknown outcome never takes effect", holds,
			[]lockOp{unknownOutcome(acquire("a", true, 0, 1)), acquire("b", true, 2, 3), read("b", 1, 4, 5)}},
		{"acquisition with an unknown outcome takes effect after its session's end", violated, []lockOp{
			unknownOutcome(acquire("a", true, 0, 1)), destroy("a", 2, 3), acquire("b", true, 4, 5),
			release("b", true, 6, 7), read("a", 2, 8, 9),
		}},
		{"release with an unknown outcome", holds,
			[]lockOp{acquire("a", true, 0, 1), unknownOutcome(release("a", true, 2, 3)), read("a", 1, 4, 5),
				acquire("b", true, 6, 7)}},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := linearizability.CheckLock(c.history, linearizability.DefaultBudget).Verdict; got != c.want {
				t.Errorf("CheckLock() = %s, want %s", got, c.want)
			}
		})
	}
}

// lockHistory generates a history of a correct lock: each operation takes effect at a random moment between
// its call and its return, and sessions end between operations.
func lockHistory(t *rapid.T) []lockOp {
	holder := ""
	token := uint64(0)
	inLockDelay := false
	ended := map[string]bool{}
	end := func(s string) {
		if ended[s] = true; holder == s {
			holder, inLockDelay = "", true
		}
	}
	var all []lockOp
	var now time.Duration
	kinds := []linearizability.LockKind{
		linearizability.LockAcquire, linearizability.LockAcquire, linearizability.LockRelease, linearizability.LockRead,
		linearizability.LockRenew, linearizability.LockDestroy,
	}
	for i := range rapid.IntRange(1, 40).Draw(t, "operations") {
		now += time.Duration(rapid.IntRange(1, 5).Draw(t, "gap"))
		s := fmt.Sprint("s", rapid.IntRange(i/8, i/8+2).Draw(t, "session"))
		o := lockOp{
			Client: i, Kind: rapid.SampledFrom(kinds).Draw(t, "kind"), Session: s, Outcome: ok,
			Call:   now - time.Duration(rapid.IntRange(0, 8).Draw(t, "before")),
			Return: now + time.Duration(rapid.IntRange(0, 8).Draw(t, "after")),
		}
		if rapid.IntRange(0, 9).Draw(t, "expires") == 0 {
			end(s)
		}
		switch o.Kind {
		case linearizability.LockAcquire:
			if o.Gone = ended[s]; o.Gone {
				break
			}
			free := holder == "" && !(inLockDelay && rapid.Bool().Draw(t, "delay"))
			if o.Done = holder == s || free; free {
				holder, token, inLockDelay = s, token+1, false
			}
		case linearizability.LockRelease:
			if o.Done = holder == s; o.Done {
				holder, inLockDelay = "", false
			}
		case linearizability.LockRead:
			o.Session, o.Holder, o.Token = "", holder, token
		case linearizability.LockRenew:
			o.Done = !ended[s]
		case linearizability.LockDestroy:
			end(s)
		}
		if o.Kind != linearizability.LockRead && rapid.IntRange(0, 9).Draw(t, "response lost") == 0 {
			o.Outcome, o.Done, o.Gone = unknown, false, false
		}
		all = append(all, o)
	}
	return all
}

func TestLockIsLinearizable(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		h := lockHistory(t)
		if r := linearizability.CheckLock(h, linearizability.DefaultBudget); r.Verdict != linearizability.Holds {
			t.Fatalf("CheckLock() = %s, want %s; history:\n%+v", r.Verdict, linearizability.Holds, h)
		}
	})
}

func TestCheckLockStaysInBudgetWithManyUnknownOutcomes(t *testing.T) {
	acquire := func(client int, session string, call, ret time.Duration) linearizability.LockOp {
		return linearizability.LockOp{
			Client: client, Kind: linearizability.LockAcquire, Session: session, Done: true, Outcome: ok, Call: call,
			Return: ret,
		}
	}
	read := func(session string, token uint64, call, ret time.Duration) linearizability.LockOp {
		return linearizability.LockOp{
			Client: 1, Kind: linearizability.LockRead, Holder: session, Token: token, Outcome: ok, Call: call, Return: ret,
		}
	}
	history := []linearizability.LockOp{acquire(1, "first", 0, 1), read("first", 1, 2, 3)}
	for i := range 20 {
		attempt := acquire(10+i, fmt.Sprint("lost-response", i), 4, 5)
		attempt.Done, attempt.Outcome = false, unknown
		history = append(history, attempt)
	}
	// One of the acquisitions with an unknown outcome got token 2; the history does not show which.
	history = append(history, acquire(1, "last", 10, 11), read("last", 3, 12, 13))
	if r := linearizability.CheckLock(history, 10_000); r.Verdict != linearizability.Holds {
		t.Errorf("CheckLock() = %s, want holds", r.Verdict)
	}
	history = append(history, read("first", 1, 14, 15))
	if r := linearizability.CheckLock(history, 10_000); r.Verdict != linearizability.Violated {
		t.Errorf("CheckLock() with a read of an old holder = %s, want violated", r.Verdict)
	}
}

func TestCheckLockStaysInBudgetWithLiveHolder(t *testing.T) {
	history := []linearizability.LockOp{}
	op := func(kind linearizability.LockKind, session string, outcome linearizability.Outcome,
		at time.Duration) linearizability.LockOp {
		o := linearizability.LockOp{
			Client: len(history) + 1, Kind: kind, Session: session, Outcome: outcome, Done: outcome == ok, Call: at,
			Return: at + 1,
		}
		if kind == linearizability.LockRead {
			o.Session, o.Holder, o.Token = "", session, 1
		}
		history = append(history, o)
		return o
	}
	for i := range 20 {
		op(linearizability.LockAcquire, fmt.Sprint("lost-response", i), unknown, time.Duration(i))
	}
	op(linearizability.LockAcquire, "held", ok, 30)
	op(linearizability.LockRead, "held", ok, 32)
	for i := range 5 {
		op(linearizability.LockRenew, "held", ok, 34+2*time.Duration(i))
	}
	op(linearizability.LockRelease, "held", unknown, 50)
	if r := linearizability.CheckLock(history, 10_000); r.Verdict != linearizability.Holds {
		t.Errorf("CheckLock() = %s, want holds", r.Verdict)
	}
	op(linearizability.LockAcquire, "other", ok, 60)
	op(linearizability.LockRenew, "held", ok, 70)
	op(linearizability.LockRead, "held", ok, 72)
	if r := linearizability.CheckLock(history, 10_000); r.Verdict != linearizability.Violated {
		t.Errorf("CheckLock() with a former holder that reappears = %s, want violated", r.Verdict)
	}
}
