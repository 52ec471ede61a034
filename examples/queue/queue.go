// Package queue is a job queue with a deliberate bug. queue_test.go shows how to check a system
// that is not a key/value store.
//
// A worker takes a job for a limited time, the lease, and reports when it is done. When the lease expires,
// another worker gets the job. The queue writes each change as a line to the disk, and syncs it
// before it responds. But it keeps leases only in memory, which is the bug: a restarted process has lost them, and
// hands out jobs that are still in progress.
package queue

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
)

// Lease is the time for which a worker keeps a job.
const Lease = 3 * time.Second

const (
	port     = "7000"
	fileName = "jobs" // in the working directory
)

// job is an unfinished job.
type job struct {
	name     string
	leaseEnd time.Time // zero if this process has not handed the job out
}

// Queue is the service.
type Queue struct {
	mu   sync.Mutex
	jobs []*job // oldest first
	disk file
}

// file is the part of an *os.File that the queue uses.
type file interface {
	io.ReadWriter
	Sync() error
	Truncate(size int64) error
}

// Main is the program of the service.
func Main() {
	q, err := open()
	if err != nil {
		log.Fatal(err)
	}
	log.Printf("opened with %d jobs", len(q.jobs))
	log.Fatal(http.ListenAndServe(":"+port, q.routes()))
}

func (q *Queue) routes() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("POST /add", q.add)
	mux.HandleFunc("POST /take", q.take)
	mux.HandleFunc("POST /done", q.done)
	return mux
}

// open opens the queue's file, and makes its name durable in case it is new.
func open() (*Queue, error) {
	f, err := os.OpenFile(fileName, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	dir, err := os.Open(".")
	if err != nil {
		return nil, err
	}
	q := &Queue{disk: f}
	return q, errors.Join(dir.Sync(), dir.Close(), q.load())
}

// load reads the file, which has a line "+NAME" or "-NAME" for each change. A torn last line was never
// acknowledged. It is removed, so that the next change is not appended to it.
func (q *Queue) load() error {
	b, err := io.ReadAll(q.disk)
	if err != nil {
		return err
	}
	b = b[:bytes.LastIndexByte(b, '\n')+1]
	for line := range strings.Lines(string(b)) {
		line = strings.TrimSuffix(line, "\n")
		if name, added := strings.CutPrefix(line, "+"); added {
			q.jobs = append(q.jobs, &job{name: name})
		} else {
			q.remove(strings.TrimPrefix(line, "-"))
		}
	}
	return q.disk.Truncate(int64(len(b)))
}

func (q *Queue) remove(name string) {
	q.jobs = slices.DeleteFunc(q.jobs, func(j *job) bool { return j.name == name })
}

// commit writes a change to the disk and applies it.
func (q *Queue) commit(w http.ResponseWriter, line string, apply func()) {
	_, err := fmt.Fprintln(q.disk, line)
	if err == nil {
		err = q.disk.Sync()
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	apply()
}

func (q *Queue) add(w http.ResponseWriter, r *http.Request) {
	q.mu.Lock()
	defer q.mu.Unlock()
	name := r.FormValue("job")
	q.commit(w, "+"+name, func() { q.jobs = append(q.jobs, &job{name: name}) })
}

func (q *Queue) done(w http.ResponseWriter, r *http.Request) {
	q.mu.Lock()
	defer q.mu.Unlock()
	name := r.FormValue("job")
	q.commit(w, "-"+name, func() { q.remove(name) })
}

// take hands out the oldest job that has no unexpired lease, or nothing.
func (q *Queue) take(w http.ResponseWriter, _ *http.Request) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, j := range q.jobs {
		if time.Now().After(j.leaseEnd) { // the bug: after a restart no job has a lease
			j.leaseEnd = time.Now().Add(Lease)
			_, _ = fmt.Fprint(w, j.name) // a write error means that the worker is gone
			return
		}
	}
}
