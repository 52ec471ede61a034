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
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"tribune/impl/host"
)

// Lease is the time for which a worker keeps a job.
const Lease = 3 * time.Second

const (
	port = "7000"
	dir  = "/queue"
	file = "/queue/jobs"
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
	disk host.File
}

// Run runs the service on a host until ctx ends.
func Run(ctx context.Context, h host.Host, log *slog.Logger) error {
	q := &Queue{}
	if err := q.open(h.FS()); err != nil {
		return err
	}
	defer func() { _ = q.disk.Close() }() // acknowledged changes are already synced
	log.Info("opened", "jobs", len(q.jobs))
	l, err := h.Network().Listen(ctx, "tcp", ":"+port)
	if err != nil {
		return err
	}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /add", q.add)
	mux.HandleFunc("POST /take", q.take)
	mux.HandleFunc("POST /done", q.done)
	server := &http.Server{Handler: mux}
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() {
		<-ctx.Done()
		_ = server.Close()
	})
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// open reads the file, which has a line "+NAME" or "-NAME" for each change. A torn last line was never
// acknowledged. It is removed, so that the next change is not appended to it.
func (q *Queue) open(fs host.FS) error {
	if err := host.MakeDir(fs, dir, 0o755); err != nil {
		return err
	}
	f, err := fs.OpenFile(file, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	if err := fs.SyncDir(dir); err != nil {
		return err
	}
	q.disk = f
	b, err := io.ReadAll(f)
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
	return f.Truncate(int64(len(b)))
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
