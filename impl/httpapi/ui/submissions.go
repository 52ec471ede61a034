package ui

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"
)

// On a double click, a browser sends a form twice, and drops the first response. The second request alone would
// report a conflict with the first, and could not show a new token's secret. So it gets the first one's result.

const (
	repeatWindow   = 10 * time.Second // how long after a success the same request counts as a repetition
	maxSubmissions = 256              // beyond that, the oldest are forgotten early
)

// submissions holds the forms that are being handled, and those that have just succeeded.
type submissions struct {
	mu     sync.Mutex
	recent []*submission // the oldest first
}

type submission struct {
	key     submissionKey
	expires time.Time // zero while it is being handled; guarded by submissions.mu

	done chan struct{} // closed when page and err are set
	page view
	err  error
}

// A submissionKey identifies a request by its content and its credentials, so that a result goes only to a browser
// that has both. Forms that were loaded separately differ in their form token.
type submissionKey [sha256.Size]byte

func (v *visit) submissionKey() submissionKey {
	r := v.request
	hash := sha256.New()
	fmt.Fprintf(hash, "%q %q %q %q %q", v.Path(), v.api.token, r.Header["X-Consul-Token"], r.Header["Authorization"], r.PostForm)
	return submissionKey(hash.Sum(nil))
}

// once handles a form with f, unless the request repeats another, whose result it then returns.
func (s *submissions) once(ctx context.Context, v *visit, f pageFunc) (view, error) {
	sub, isFirst := s.begin(v.submissionKey())
	if !isFirst {
		select {
		case <-sub.done:
		case <-ctx.Done():
			return view{}, ctx.Err()
		}
		if isOutdated := sub.page.isOutdated; isOutdated != nil && isOutdated(ctx, v) {
			return f(ctx, v)
		}
		return sub.page, sub.err
	}
	defer s.finish(sub)

	// The second click disconnects the first request, which must still learn whether its write has succeeded.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), loadTimeout)
	defer cancel()
	sub.err = errorf(http.StatusInternalServerError, "The form was not handled to the end.") // stays if f panics
	sub.page, sub.err = f(ctx, v)
	return sub.page, sub.err
}

// begin returns the submission with a key, and reports whether it is new.
func (s *submissions) begin(key submissionKey) (*submission, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.recent = slices.DeleteFunc(s.recent, func(sub *submission) bool {
		return !sub.expires.IsZero() && time.Now().After(sub.expires)
	})
	if i := slices.IndexFunc(s.recent, func(sub *submission) bool { return sub.key == key }); i >= 0 {
		return s.recent[i], false
	}
	if len(s.recent) == maxSubmissions {
		s.recent = slices.Delete(s.recent, 0, 1)
	}
	sub := &submission{key: key, done: make(chan struct{})}
	s.recent = append(s.recent, sub)
	return sub, true
}

// finish publishes the result. A failure is forgotten at once: sending the form again is then a retry, and the page
// holds all of the visitor's input, while that of a success is small.
func (s *submissions) finish(sub *submission) {
	s.mu.Lock()
	defer s.mu.Unlock()
	sub.expires = time.Now().Add(repeatWindow)
	if sub.err != nil || sub.page.status >= http.StatusBadRequest {
		s.recent = slices.DeleteFunc(s.recent, func(other *submission) bool { return other == sub })
	}
	close(sub.done)
}
