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
	LockRead    LockKind = "read"    // returns the holder and the token
	LockRenew   LockKind = "renew"   // Done: the session is alive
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
	Done   bool   `json:"done,omitempty"`
	Gone   bool   `json:"gone,omitempty"`   // of an acquire: refused, since the session has ended
	Holder string `json:"holder,omitempty"` // of a read: a session; empty: none
	Token  uint64 `json:"token,omitempty"`  // of a read: the LockIndex
}

// CheckLock checks the history of one lock and its sessions. Initially the lock is free, its
// token is 0 and all sessions are alive.
//
// A session may expire at any moment. It then stays ended, and its lock becomes free. A
// free lock goes to any live session that acquires it. It refuses only during a lock-delay: the
// last holder's session ended, and the lock was not acquired since. Each acquisition has the
// next token.
func CheckLock(history []LockOp, budget Budget) Result {
	r := Result{Verdict: Holds, checked: map[string]checked{}}
	all, w := lockCalls(history)
	r.Ops = len(all)
	if r.check("lock", lockModel(w), closed(all), budget); r.Verdict != Undecided {
		return r
	}
	all = slices.DeleteFunc(all, func(c call) bool {
		o := c.what.(LockOp)
		return o.Kind == LockAcquire && o.Outcome == OK && !o.Done && !o.Gone
	})
	r = Result{Verdict: Holds, Ops: r.Ops, Relaxed: []string{"lock"}, checked: map[string]checked{}}
	r.check("lock", lockModel(w), closed(all), budget)
	return r
}

// lockCalls returns the operations that constrain the order, and facts about the sessions.
func lockCalls(history []LockOp) ([]call, sessionFacts) {
	w := sessionFacts{number: map[string]int{}, owner: map[uint64]int{}, proofs: map[int]int{}}
	var all []call
	for _, o := range history {
		if o.Outcome == Failed || o.Outcome == Unknown && o.Kind != LockAcquire && o.Kind != LockRelease {
			continue // a destroy without a response is covered: sessions may end by themselves
		}
		for _, s := range []string{o.Session, o.Holder} {
			if s != "" && w.number[s] == 0 {
				w.number[s] = len(w.number) + 1
			}
		}
		if o.Holder != "" {
			w.owner[o.Token] = w.number[o.Holder]
		}
		if o.Kind == LockRead {
			w.reads = append(w.reads, o.Token)
		}
		if s := o.Alive(); s != "" {
			w.proofs[w.number[s]]++
		}
		all = append(all, call{o.Client, o.Call, o.Return, o.Outcome, o})
	}
	slices.Sort(w.reads)
	return all, w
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

// earlier returns the number of reads with a token below the given one.
func (w sessionFacts) earlier(token uint64) int {
	n, _ := slices.BinarySearch(w.reads, token)
	return n
}

// lock is the state of a lock and of the sessions, by their numbers.
type lock struct {
	holder  int // 0: none
	token   uint64
	delayed bool   // the lock-delay may still last
	reads   int    // number of reads so far
	left    string // perSession bytes for each session: its remaining proofs that it is alive, or over
	closed  bool
}

const (
	perSession   = 4
	sessionEnded = "\xff\xff\xff\xff" // the session has ended
)

// proofs encodes a number of remaining proofs.
func proofs(n int) string { return string(binary.BigEndian.AppendUint32(nil, uint32(n))) }

// of returns the entry of a session in left.
func (l lock) of(session int) string {
	return l.left[session*perSession : (session+1)*perSession]
}

// put replaces the entry of a session in left.
func (l lock) put(session int, is string) lock {
	l.left = l.left[:session*perSession] + is + l.left[(session+1)*perSession:]
	return l
}

// prove consumes a proof that a session is alive, and reports whether it can be.
func (l lock) prove(session int) (lock, bool) {
	is := l.of(session)
	if is == sessionEnded {
		return l, false
	}
	return l.put(session, proofs(int(binary.BigEndian.Uint32([]byte(is)))-1)), true
}

// end ends a session, and reports whether it can: no later response proves it alive.
func (l lock) end(session int) (lock, bool) {
	if is := l.of(session); is != sessionEnded && is != proofs(0) {
		return l, false
	}
	l = l.put(session, sessionEnded)
	if l.holder == session {
		l.holder = 0
		l.delayed = true
	}
	return l, true
}

func lockModel(w sessionFacts) porcupine.Model {
	m := porcupine.NondeterministicModel{
		Init: func() []any {
			l := lock{left: strings.Repeat(proofs(0), len(w.number)+1)}
			for session, n := range w.proofs {
				l = l.put(session, proofs(n))
			}
			return []any{l}
		},
		Step: func(state, input, _ any) []any {
			l := state.(lock)
			o, ok := input.(LockOp)
			if !ok {
				l.closed = true
				return []any{l}
			}
			return l.step(o, w)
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

// step returns the possible states after an operation. Sessions end as late as possible: when
// the operation is impossible while the holder, or the operation's own session, is alive. Any
// valid order with an earlier end remains valid with the later one.
func (l lock) step(o LockOp, w sessionFacts) []any {
	if o.Outcome == Unknown && l.closed {
		return []any{l}
	}
	next, ok := l.apply(o, w)
	if !ok && l.holder != 0 {
		if next, ok = l.end(l.holder); ok {
			next, ok = next.apply(o, w)
		}
	}
	if !ok {
		return nil
	}
	return []any{next}
}

// apply runs an operation, and reports whether its result is possible. Operations with an
// unknown outcome that come before the closing take effect.
func (l lock) apply(o LockOp, w sessionFacts) (lock, bool) {
	if s := o.Alive(); s != "" {
		var ok bool
		if l, ok = l.prove(w.number[s]); !ok {
			return l, false
		}
	}
	session := w.number[o.Session]
	takesEffect := o.Done || o.Outcome == Unknown
	switch {
	case o.Kind == LockAcquire && takesEffect:
		return l.acquire(session, w)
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
		fits := l.holder == w.number[o.Holder] && l.token == o.Token
		l.reads++
		return l, fits
	case o.Kind == LockRenew && o.Done:
		return l, true
	}
	return l.end(session)
}

func (l lock) acquire(session int, w sessionFacts) (lock, bool) {
	switch {
	case l.of(session) == sessionEnded:
		return l, false
	case l.holder == session:
		return l, true
	case l.holder != 0:
		return l, false
	}
	l.holder = session
	l.token++
	l.delayed = false
	owner := w.owner[l.token]
	return l, (owner == 0 || owner == session) && l.reads == w.earlier(l.token)
}

func describeLockOp(input any) string {
	o, ok := input.(LockOp)
	if !ok {
		return "the end"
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
		return fmt.Sprintf("%s %s → it has ended", o.Kind, session)
	}
	return fmt.Sprintf("%s %s → %t", o.Kind, session, o.Done)
}
