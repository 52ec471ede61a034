//go:build linux

package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"
)

// changePrefix begins the output of a changed check. The service's number and the number of its changes follow.
const changePrefix = "change "

// A watcher follows a resource with blocking queries.
type watcher struct {
	number  int // of its client, which selects the agent
	client  *httpClient
	path    string      // up to the parameter index
	changes *changeLog  // nil if its latency is not measured
	seen    map[int]int // number of changes, by service
}

// next sends one query, and records the changes that it reveals. The first query does not block.
func (w *watcher) next(ctx context.Context) error {
	path := w.path + "index=" + cmp.Or(w.client.index(), "0")
	response, err := w.client.do(ctx, http.MethodGet, path, nil)
	if err != nil || w.changes == nil {
		return err
	}
	if w.seen == nil {
		w.seen = map[int]int{}
	}
	for _, rest := range bytes.Split(response, []byte(changePrefix))[1:] {
		numbers, _, _ := bytes.Cut(rest, []byte(`"`))
		var service, count int
		if _, err := fmt.Sscan(string(numbers), &service, &count); err != nil {
			return fmt.Errorf("parse the change %q: %w", numbers, err)
		}
		for ; w.seen[service] < count; w.seen[service]++ {
			w.changes.see(service, w.seen[service])
		}
	}
	return nil
}

// changeLog measures the time from each change to the last watcher that sees it, or a later change of its service.
type changeLog struct {
	mu        sync.Mutex
	byService [][]*change
	recent    []*change // since the last call of await
}

type change struct {
	due     time.Time // when it was to be sent, so that a late start counts
	missing int       // watchers that have not seen it
	latency time.Duration
}

func newChangeLog(services int) *changeLog { return &changeLog{byService: make([][]*change, services)} }

// add records a change, and returns the output by which watchers recognize it.
func (l *changeLog) add(service int, due time.Time, watchers int) (output string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := &change{due: due, missing: watchers}
	l.byService[service], l.recent = append(l.byService[service], c), append(l.recent, c)
	return fmt.Sprintf("%s%d %d", changePrefix, service, len(l.byService[service]))
}

// see records that one more watcher has seen change i of a service.
func (l *changeLog) see(service, i int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := l.byService[service][i]
	c.missing--
	c.latency = time.Since(c.due)
}

func (l *changeLog) delivered() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return !slices.ContainsFunc(l.recent, func(c *change) bool { return c.missing > 0 })
}

// await waits until all watchers have seen the changes since its last call, and returns their latencies. A change that
// is missing after timeout counts as failed, and with the time until then.
func (l *changeLog) await(ctx context.Context, timeout time.Duration) (o outcome) {
	for waiting := until(timeout); !l.delivered() && waiting() && ctx.Err() == nil; {
		time.Sleep(10 * time.Millisecond)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range l.recent {
		if c.missing > 0 {
			o.failed++
			c.latency = time.Since(c.due)
		}
		o.latencies = append(o.latencies, c.latency.Seconds())
	}
	l.recent = nil
	slices.Sort(o.latencies)
	return o
}
