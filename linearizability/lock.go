package linearizability

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"
)

// LockKind is the kind of an operation on a lock or a session.
type LockKind string

// The operations.
const (
	LockAcquire LockKind = "acquire"
	LockRelease LockKind = "release"
	LockRead    LockKind = "read"    // returns the holder and the fencing token
	LockRenew   LockKind = "renew"   // succeeds if the session is alive
	LockDestroy LockKind = "destroy" // ends the session
)

// LockOp is an operation on one lock, or on a session that may hold it, as its client saw it.
type LockOp struct {
	ID      int           `json:"id"` // see Op.ID
	Client  int           `json:"client"`
	Kind    LockKind      `json:"kind"`
	Session string        `json:"session,omitempty"`
	Outcome Outcome       `json:"outcome"`
	Call    time.Duration `json:"call"`
	Return  time.Duration `json:"return"`
	Error   string        `json:"error,omitempty"`

	// The result.
	Done   bool   `json:"done,omitempty"`   // the acquire, release or renewal succeeded; meaningless for other kinds
	Gone   bool   `json:"gone,omitempty"`   // the acquire was refused because the session has ended
	Holder string `json:"holder,omitempty"` // the session that the read saw holding the lock; empty if none
	Token  uint64 `json:"token,omitempty"`  // the fencing token (LockIndex) that the read returned
}

// CheckLock checks the history of one lock and its sessions. Initially the lock is free, its
// token is 0 and all sessions are alive.
//
// A session may expire at any moment. It then stays ended, and its lock becomes free. A
// live session's attempt to acquire a free lock can be refused only during a lock-delay, that is, if the
// last holder's session ended while holding the lock. Each acquisition of a free lock increments the token.
//
// If the search exceeds its budget, CheckLock searches again without the acquisitions that were refused to
// live sessions, and sets Result.Relaxed. A malformed history is Undecided, as for [Check].
func CheckLock(history []LockOp, budget Budget) Result {
	if err := validateLock(history); err != nil {
		return Result{Verdict: Undecided, Err: err}
	}
	r := Result{Verdict: Holds, checked: map[string]searchResult{}}
	all, facts := lockCalls(history)
	r.Ops = len(all)
	if r.check("lock", lockModel(facts), withEndOfHistory(all), budget); r.Verdict != Undecided {
		return r
	}
	all = slices.DeleteFunc(all, func(c call) bool {
		o := c.input.(LockOp)
		return o.Kind == LockAcquire && o.Outcome == OK && !o.Done && !o.Gone
	})
	r = Result{Verdict: Holds, Ops: r.Ops, Relaxed: []string{"lock"}, checked: map[string]searchResult{}}
	r.check("lock", lockModel(facts), withEndOfHistory(all), budget)
	return r
}

// lockCalls returns the operations that constrain the order, and facts about the sessions.
func lockCalls(history []LockOp) ([]call, sessionFacts) {
	facts := sessionFacts{number: map[string]int{}, owner: map[uint64]int{}, proofs: map[int]int{}}
	var all []call
	for _, o := range history {
		if o.Outcome == Failed || o.Outcome == Unknown && o.Kind != LockAcquire && o.Kind != LockRelease {
			continue // an unacknowledged destroy can be skipped, since sessions may expire at any time
		}
		for _, s := range []string{o.Session, o.Holder} {
			if s != "" && facts.number[s] == 0 {
				facts.number[s] = len(facts.number) + 1
			}
		}
		if o.Holder != "" {
			facts.owner[o.Token] = facts.number[o.Holder]
		}
		if o.Kind == LockRead {
			facts.reads = append(facts.reads, o.Token)
		}
		if s := o.Alive(); s != "" {
			facts.proofs[facts.number[s]]++
		}
		all = append(all, call{o.Client, o.Call, o.Return, o.Outcome, o})
	}
	slices.Sort(facts.reads)
	return all, facts
}

// Alive returns the session that a response proves to be alive; "" if there is none.
func (o LockOp) Alive() string {
	switch {
	case o.Outcome != OK:
	case o.Kind == LockRead:
		return o.Holder
	case o.Done && o.Kind != LockDestroy:
		return o.Session
	}
	return ""
}

// sessionFacts are the sessions of a history, numbered from 1, and facts that make the search
// short: the session seen with each token, the sorted tokens of all reads, and the number of
// responses that prove each session alive. Only the session seen with a token can have acquired
// it. A token can only be issued after all reads of earlier ones. A session can only end after
// the last proof that it is alive. Without these facts, the search tries all subsets of the
// acquisitions with an unknown outcome before it reaches the read or renewal that rules them out.
type sessionFacts struct {
	number map[string]int
	owner  map[uint64]int
	reads  []uint64
	proofs map[int]int
}

// readsBelow returns the number of reads with a token below the given one.
func (facts sessionFacts) readsBelow(token uint64) int {
	n, _ := slices.BinarySearch(facts.reads, token)
	return n
}

// lock is the state of a lock and of the sessions, by their numbers.
type lock struct {
	holder   int // 0: none
	token    uint64
	delayed  bool   // the lock-delay may still last
	reads    int    // number of reads so far
	sessions string // per session, statusSize bytes: the number of remaining proofs that it is alive, or sessionEnded
	pastEnd  bool   // endOfHistory was applied: the remaining operations with an unknown outcome have no effect
}

const (
	statusSize   = 4
	sessionEnded = "\xff\xff\xff\xff" // the session has ended
)

// encodeProofs encodes a number of remaining proofs.
func encodeProofs(n int) string { return string(binary.BigEndian.AppendUint32(nil, uint32(n))) }

// statusOf returns a session's entry in l.sessions.
func (l lock) statusOf(session int) string {
	return l.sessions[session*statusSize : (session+1)*statusSize]
}

// withStatus replaces a session's entry in l.sessions.
func (l lock) withStatus(session int, status string) lock {
	l.sessions = l.sessions[:session*statusSize] + status + l.sessions[(session+1)*statusSize:]
	return l
}

// consumeProof decrements the number of remaining responses that prove a session alive. It returns false if the
// session has already ended.
func (l lock) consumeProof(session int) (lock, bool) {
	status := l.statusOf(session)
	if status == sessionEnded {
		return l, false
	}
	return l.withStatus(session, encodeProofs(int(binary.BigEndian.Uint32([]byte(status)))-1)), true
}

// end ends a session. It returns false if a later response proves the session alive.
func (l lock) end(session int) (lock, bool) {
	if status := l.statusOf(session); status != sessionEnded && status != encodeProofs(0) {
		return l, false
	}
	l = l.withStatus(session, sessionEnded)
	if l.holder == session {
		l.holder = 0
		l.delayed = true
	}
	return l, true
}

func lockModel(facts sessionFacts) porcupine.Model {
	m := porcupine.NondeterministicModel{
		Init: func() []any {
			l := lock{sessions: strings.Repeat(encodeProofs(0), len(facts.number)+1)}
			for session, n := range facts.proofs {
				l = l.withStatus(session, encodeProofs(n))
			}
			return []any{l}
		},
		Step: func(state, input, _ any) []any {
			l := state.(lock)
			o, ok := input.(LockOp)
			if !ok {
				l.pastEnd = true
				return []any{l}
			}
			return l.step(o, facts)
		},
		Equal:             func(a, b any) bool { return a == b },
		DescribeOperation: func(input, _ any) string { return describeLockOp(input) },
		DescribeState: func(state any) string {
			l := state.(lock)
			return fmt.Sprintf("session %d, token %d, delayed: %t", l.holder, l.token, l.delayed)
		},
	}
	return m.ToModel()
}

// step returns the possible states after an operation. Sessions end as late as possible: the holder's
// session, or the operation's own, ends only if the result is impossible otherwise. Any
// valid order with an earlier end remains valid with the later one.
func (l lock) step(o LockOp, facts sessionFacts) []any {
	if o.Outcome == Unknown && l.pastEnd {
		return []any{l}
	}
	next, ok := l.apply(o, facts)
	if !ok && l.holder != 0 {
		if next, ok = l.end(l.holder); ok {
			next, ok = next.apply(o, facts)
		}
	}
	if !ok {
		return nil
	}
	return []any{next}
}

// apply runs an operation, and reports whether its result is possible. Operations with an
// unknown outcome that come before endOfHistory take effect.
func (l lock) apply(o LockOp, facts sessionFacts) (lock, bool) {
	if s := o.Alive(); s != "" {
		var ok bool
		if l, ok = l.consumeProof(facts.number[s]); !ok {
			return l, false
		}
	}
	session := facts.number[o.Session]
	takesEffect := o.Done || o.Outcome == Unknown
	switch {
	case o.Kind == LockAcquire && takesEffect:
		return l.acquire(session, facts)
	case o.Kind == LockAcquire && !o.Gone:
		return l, l.holder != session && (l.holder != 0 || l.delayed)
	case o.Kind == LockRelease && takesEffect:
		held := l.holder == session
		l.holder = 0
		l.delayed = false
		return l, held
	case o.Kind == LockRelease:
		return l, l.holder != session
	case o.Kind == LockRead:
		matches := l.holder == facts.number[o.Holder] && l.token == o.Token
		l.reads++
		return l, matches
	case o.Kind == LockRenew && o.Done:
		return l, true
	}
	return l.end(session)
}

func (l lock) acquire(session int, facts sessionFacts) (lock, bool) {
	switch {
	case l.statusOf(session) == sessionEnded:
		return l, false
	case l.holder == session:
		return l, true
	case l.holder != 0:
		return l, false
	}
	l.holder = session
	l.token++
	l.delayed = false
	owner := facts.owner[l.token]
	return l, (owner == 0 || owner == session) && l.reads == facts.readsBelow(l.token)
}

func describeLockOp(input any) string {
	o, ok := input.(LockOp)
	if !ok {
		return "end of history"
	}
	session := o.Session
	if len(session) > 8 {
		session = session[:8]
	}
	switch {
	case o.Outcome == Unknown:
		return fmt.Sprintf("%s %s → ?", o.Kind, session)
	case o.Kind == LockRead:
		return fmt.Sprintf("read → %s with token %d", o.Holder, o.Token)
	case o.Gone:
		return fmt.Sprintf("%s %s → session has ended", o.Kind, session)
	}
	return fmt.Sprintf("%s %s → %t", o.Kind, session, o.Done)
}
