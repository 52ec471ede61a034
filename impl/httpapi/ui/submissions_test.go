package ui

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"
	"testing/synctest"
	"time"
)

func submittedVisit(formToken string) *visit {
	r := httptest.NewRequest("POST", "/ui/dc1/create/", nil)
	r.PostForm = url.Values{"form-token": {formToken}}
	return &visit{request: r}
}

func TestRepeatedSubmission(t *testing.T) {
	for name, c := range map[string]struct {
		status int // of the first result
		change func(*submissions, *visit)
		want   int // calls of the form's handler
	}{
		"double click":  {change: func(*submissions, *visit) {}, want: 1},
		"retry":         {status: http.StatusInternalServerError, change: func(*submissions, *visit) {}, want: 2},
		"later":         {change: func(*submissions, *visit) { time.Sleep(repeatWindow + 1) }, want: 2},
		"other input":   {change: func(_ *submissions, v *visit) { v.request.PostForm.Set("name", "k") }, want: 2},
		"other page":    {change: func(_ *submissions, v *visit) { v.request.URL.Path += "a/" }, want: 2},
		"other sign-in": {change: func(_ *submissions, v *visit) { v.api.token = "other" }, want: 2},
		"other header":  {change: func(_ *submissions, v *visit) { v.request.Header.Set("X-Consul-Token", "other") }, want: 2},
		"other bearer":  {change: func(_ *submissions, v *visit) { v.request.Header.Set("Authorization", "other") }, want: 2},
		"after too many": {want: 2, change: func(s *submissions, _ *visit) {
			for i := range maxSubmissions {
				s.begin(submittedVisit(fmt.Sprint(i)).submissionKey())
			}
		}},
	} {
		synctest.Test(t, func(t *testing.T) {
			var s submissions
			calls := 0
			handle := func(context.Context, *visit) (view, error) {
				calls++
				return view{status: c.status}, nil
			}
			s.once(t.Context(), submittedVisit("t"), handle)
			second := submittedVisit("t")
			c.change(&s, second)
			s.once(t.Context(), second, handle)
			if calls != c.want {
				t.Errorf("%s: once() twice handled the form %d times, want %d", name, calls, c.want)
			}
		})
	}
}

// The browser drops its first request when it sends the second, here while the write is under way.
func TestRepetitionWaitsForTheFirstResult(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s submissions
		first, disconnect := context.WithCancel(t.Context())
		go s.once(first, submittedVisit("t"), func(ctx context.Context, _ *visit) (view, error) {
			time.Sleep(2 * repeatWindow)
			return view{Title: "first"}, ctx.Err()
		})
		time.Sleep(repeatWindow + 1)
		disconnect()
		if page, err := s.once(t.Context(), submittedVisit("t"), unknownPage); page.Title != "first" || err != nil {
			t.Errorf("the second once() = %q, %v; want the first result", page.Title, err)
		}
	})
}
