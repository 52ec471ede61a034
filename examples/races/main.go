// Command races keeps values in memory and serves them over HTTP. With -bug it has a data race, which
// go test -race finds in the simulated world.
package main

import (
	"flag"
	"io"
	"log"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

var bug = flag.String("bug", "", "the lock to leave out: values, counter or statistics")

var (
	mu       sync.Mutex
	values   = map[string]string{}
	requests int // PUT requests since the last report
)

// statistics are created by the first request that needs them.
var statistics = sync.OnceValue(func() *sizes { return &sizes{} })

type sizes struct {
	mu      sync.Mutex
	largest int
}

// contentType is published without a lock, by an atomic store.
var contentType atomic.Pointer[string]

func main() {
	flag.Parse()
	go func() {
		text := "text/plain"
		contentType.Store(&text)
	}()
	syncThroughPipe()
	go report()
	http.HandleFunc("GET /{key}", read)
	http.HandleFunc("PUT /{key}", write)
	log.Fatal(http.ListenAndServe(":8080", nil))
}

// lock locks a mutex, unless the -bug flag equals name.
func lock(name string, m *sync.Mutex) (unlock func()) {
	if *bug == name {
		return func() {}
	}
	m.Lock()
	return m.Unlock
}

// syncThroughPipe passes a string between goroutines that are synchronized only by a pipe, which the race
// detector accepts.
func syncThroughPipe() {
	r, w, err := os.Pipe()
	if err != nil {
		log.Fatal(err)
	}
	var text string
	go func() {
		text = "starting"
		if _, err := w.Write([]byte{1}); err != nil {
			log.Fatal(err)
		}
	}()
	if _, err := r.Read(make([]byte, 1)); err != nil {
		log.Fatal(err)
	}
	log.Print(text)
}

func report() {
	for range time.Tick(time.Second) {
		unlock := lock("counter", &mu)
		n := requests
		requests = 0
		unlock()
		log.Printf("PUT requests: %d", n)
	}
}

func read(w http.ResponseWriter, r *http.Request) {
	unlock := lock("values", &mu)
	value, ok := values[r.PathValue("key")]
	unlock()
	if !ok {
		http.NotFound(w, r)
		return
	}
	if t := contentType.Load(); t != nil {
		w.Header().Set("Content-Type", *t)
	}
	_, _ = io.WriteString(w, value) // a write error means that the client is gone
}

func write(w http.ResponseWriter, r *http.Request) {
	value, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	s := statistics()
	unlock := lock("statistics", &s.mu)
	s.largest = max(s.largest, len(value))
	unlock()

	mu.Lock()
	defer mu.Unlock()
	values[r.PathValue("key")] = string(value)
	requests++
}
