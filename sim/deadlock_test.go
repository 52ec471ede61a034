package sim_test

import (
	"regexp"
	"strings"
	"sync"
	"time"

	"tribune/sim"
)

func forgetfulMain() {
	var mu sync.Mutex
	go func() { mu.Lock() }()
	time.Sleep(time.Second)
	mu.Lock()
}

// deadlocks tests that a deadlock is described while its process runs, and after that has ended.
func deadlocks(s *fixture) {
	server := s.node("server")
	server.Exec(sim.Main{Func: forgetfulMain})
	time.Sleep(5 * time.Second)
	const want = `^server at 5s: the lock taken at deadlock_test.go:14 is never released\n.* at deadlock_test.go:16 .*\n.* has ended$`
	for range 2 {
		if got := strings.Join(s.Deadlocks(), "\n"); !regexp.MustCompile(want).MatchString(got) {
			s.errorf("running: %v: Deadlocks() = %q, want a match of %s", server.Running(), got, want)
		}
		server.Kill()
	}
}
