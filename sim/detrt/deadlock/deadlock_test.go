package deadlock

import (
	"strings"
	"testing"
	"time"

	"tribune/sim/detrt"
)

// waiter returns a goroutine that waits in line 10*id. It has taken its locks one line earlier.
func waiter(id uint64, reason string, idle time.Duration, holders ...uint64) detrt.Waiter {
	site := func(line uint64) detrt.Site { return detrt.Site{File: "/src/a.go", Line: int(line)} }
	w := detrt.Waiter{Goroutine: detrt.Goroutine{ID: id}, Reason: reason, Idle: idle, Site: site(10 * id)}
	for _, h := range holders {
		w.Holders = append(w.Holders, detrt.Holder{Goroutine: detrt.Goroutine{ID: h}, Site: site(10*h - 1)})
	}
	return w
}

func TestFind(t *testing.T) {
	const (
		lock      = "sync.Mutex.Lock"
		long      = time.Minute
		oneForTwo = "\n  goroutine 1 waits in sync.Mutex.Lock at a.go:10 for a lock that goroutine 2 took at a.go:19"
	)
	type waiters = []detrt.Waiter
	for _, c := range []struct {
		name    string
		waiters waiters
		proven  []uint64
		want    string
	}{
		{"cycle with a queue", waiters{waiter(3, lock, long, 1), waiter(1, lock, long, 2), waiter(2, lock, long, 1)}, nil,
			"deadlock at a.go:10 and a.go:20" + oneForTwo +
				"\n  goroutine 2 waits in sync.Mutex.Lock at a.go:20 for a lock that goroutine 1 took at a.go:9"},
		{"holder has ended", waiters{waiter(1, lock, long, 2), waiter(3, lock, long, 2)}, nil,
			"the lock taken at a.go:19 is never released" + oneForTwo + "\n  goroutine 2 has ended"},
		{"holder is stuck", waiters{waiter(1, lock, 0, 2), waiter(2, "chan send", 0)}, []uint64{1, 2},
			"the lock taken at a.go:19 is not released" + oneForTwo + "\n  goroutine 2 waits to send at a.go:20"},
		{"holder has moved on", waiters{waiter(1, lock, long, 2), waiter(2, "select", 0)}, nil,
			"the lock taken at a.go:19 is not released" + oneForTwo + "\n  goroutine 2 waits in select at a.go:20"},
		{"holder sleeps", waiters{waiter(1, lock, long, 2), waiter(2, "sleep", long)}, nil, ""},
		{"lock is being handed over", waiters{waiter(1, lock, time.Millisecond, 2)}, nil, ""},
		{"senders", waiters{waiter(1, "chan send", long), waiter(2, "chan send", long)}, []uint64{2},
			"goroutine 2 waits forever to send at a.go:20"},
	} {
		var texts []string
		for _, f := range Find(c.waiters, c.proven) {
			texts = append(texts, f.String())
		}
		if got := strings.Join(texts, "\n"); got != c.want {
			t.Errorf("%s: Find() =\n%s\nwant\n%s", c.name, got, c.want)
		}
	}
}
