// Command leases grants one lease at a time: POST /acquire returns the ID of a new lease, or the status 409 if the last one
// is still valid. POST /release/ID ends it early. main_test.go tests the service with the harness's workload for locks.
//
// It has a common bug: it keeps the lease in memory, so after a restart it grants another one while the first is still
// valid. With -wait it grants none until such a lease has expired.
package main

import (
	"crypto/rand"
	"flag"
	"io"
	"log"
	"net/http"
	"sync"
	"time"
)

// ttl is the time for which a lease is valid.
const ttl = 3 * time.Second

var wait = flag.Bool("wait", false, "after a start, wait until the lease of an earlier process has expired")

// lease is the last lease that was granted.
type lease struct {
	mu      sync.Mutex
	id      string
	expires time.Time
}

func main() {
	flag.Parse()
	var l lease
	if *wait {
		l.expires = time.Now().Add(ttl)
	}
	http.HandleFunc("POST /acquire", l.acquire)
	http.HandleFunc("POST /release/{id}", l.release)
	log.Fatal(http.ListenAndServe(":8080", nil))
}

func (l *lease) acquire(w http.ResponseWriter, _ *http.Request) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Now().Before(l.expires) {
		http.Error(w, "the lease is taken", http.StatusConflict)
		return
	}
	l.id = rand.Text()
	l.expires = time.Now().Add(ttl)
	_, _ = io.WriteString(w, l.id) // if the client is gone, the lease expires
}

func (l *lease) release(_ http.ResponseWriter, r *http.Request) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if r.PathValue("id") == l.id {
		l.expires = time.Time{}
	}
}
