package worker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"tribune/sim/explore"
)

// numbers is an explore.Subject in which a fresh case is its own case number. A variation adds 1000 to its parent.
type numbers struct{ runs *atomic.Int64 }

const (
	failingCase   = 13
	errorCase     = 14
	blockingCase  = 15
	supplemented  = 16 // its second supplement is failingCase
	divergingCase = 2 * repeatEvery
)

func (numbers) Fresh(number uint64) int          { return int(number) }
func (numbers) Vary(_ uint64, parent, _ int) int { return parent + 1000 }

func (numbers) Supplements(number uint64) []int {
	const passing = 5000 // it has a new feature, which must not count
	switch number {
	case supplemented:
		return []int{passing, failingCase}
	case 2:
		return []int{passing}
	}
	return nil
}

func (n numbers) Run(ctx context.Context, c int) (explore.Outcome, error) {
	switch c {
	case failingCase:
		return explore.Outcome{Failure: "unlucky"}, nil
	case errorCase:
		return explore.Outcome{}, errors.New("cannot fork")
	case blockingCase:
		<-ctx.Done()
		return explore.Outcome{}, ctx.Err()
	case divergingCase:
		return explore.Outcome{Fingerprint: fmt.Sprint(n.runs.Add(1))}, nil
	}
	return explore.Outcome{Features: []string{fmt.Sprint("thousands ", c/1000)}}, nil
}

// session is the campaign's end of the protocol.
type session struct {
	t        *testing.T
	requests *io.PipeWriter
	in       *json.Decoder
	hello    Hello
}

func start(t *testing.T, input string) *session {
	s := Search[int]{
		Name: "numbers", Build: "b1", Input: input, Subject: numbers{new(atomic.Int64)},
		Format: func(c int, comment string) []byte { return fmt.Appendf(nil, "%d #%s", c, comment) },
		Parse: func(text []byte) (int, error) {
			number, _, _ := strings.Cut(string(text), " #")
			return strconv.Atoi(number)
		},
		Shrink: func(_ context.Context, c int, cause string, limit time.Duration) (int, string, error) {
			return c / 2, fmt.Sprint(cause, " within ", limit), nil
		},
		Command: func(_ int, diverged bool) string { return fmt.Sprint("run -twice=", diverged) },
	}
	requests, requestWriter := io.Pipe()
	responseReader, responses := io.Pipe()
	served := make(chan error)
	go func() { served <- errors.Join(s.serve(context.Background(), requests, responses), responses.Close()) }()
	t.Cleanup(func() {
		if err := errors.Join(requestWriter.Close(), <-served); err != nil {
			t.Errorf("serve = %v, want nil", err)
		}
	})
	c := &session{t: t, requests: requestWriter, in: json.NewDecoder(responseReader)}
	if err := c.in.Decode(&c.hello); err != nil {
		t.Fatal(err)
	}
	return c
}

func (s *session) send(r Request) {
	s.t.Helper()
	if err := json.NewEncoder(s.requests).Encode(r); err != nil {
		s.t.Fatal(err)
	}
}

func (s *session) call(r Request) (response Response) {
	s.t.Helper()
	s.send(r)
	if err := s.in.Decode(&response); err != nil {
		s.t.Fatal(err)
	}
	return response
}

func TestResponses(t *testing.T) {
	s := start(t, "")
	for _, test := range []struct {
		request Request
		want    Response
	}{
		{Request{Run: 2}, Response{Run: &Result{Entry: &Entry{2, "2 #", []string{"thousands 0"}}}}},
		{Request{Run: failingCase},
			Response{Run: &Result{Failure: &Failure{"unlucky", "13 #unlucky", "run -twice=false", false}}}},
		{Request{Run: supplemented},
			Response{Run: &Result{Failure: &Failure{"unlucky", "13 #unlucky", "run -twice=false", false}}}},
		{Request{Run: divergingCase}, Response{Run: &Result{Failure: &Failure{"one case gave two different runs",
			"100 #one case gave two different runs", "run -twice=true", true}}}},
		{Request{Run: errorCase}, Response{Error: "case 14: cannot fork"}},
		{Request{Shrink: &Shrink{Failure{Cause: "odd", Case: "13 #"}, time.Minute}},
			Response{Shrunk: &Shrunk{"6 #odd within 1m0s", "odd within 1m0s"}}},
		{Request{Shrink: &Shrink{Failure{Case: "x"}, time.Minute}},
			Response{Shrunk: &Shrunk{Description: `not shrunk: strconv.Atoi: parsing "x": invalid syntax`}}},
		{Request{}, Response{Error: "unknown request"}},
	} {
		test.request.ID, test.want.ID = 7, 7
		if diff := cmp.Diff(test.want, s.call(test.request)); diff != "" {
			t.Errorf("response to %+v (-want +got):\n%s", test.request, diff)
		}
	}
}

func TestCorpusGuidesCases(t *testing.T) {
	s := start(t, "")
	s.send(Request{Add: &Entry{Case: "of another build", Features: []string{"thousands 1"}}})
	s.send(Request{Add: &Entry{Case: "5 #", Features: []string{"thousands 0"}}})
	seen := map[string]bool{}
	for n := uint64(20); n < 40; n++ {
		if e := s.call(Request{ID: n, Run: n}).Run.Entry; e != nil {
			seen[e.Case] = true
		} else {
			seen["nothing new"] = true
		}
	}
	if diff := cmp.Diff(map[string]bool{"1005 #": true, "nothing new": true}, seen); diff != "" {
		t.Errorf("entries of 20 cases (-want +got):\n%s", diff)
	}
}

func TestAbandonedRequestHasNoResponse(t *testing.T) {
	s := start(t, "")
	s.send(Request{ID: 1, Run: blockingCase})
	if got := s.call(Request{ID: 2, Run: 2}); got.ID != 2 {
		t.Errorf("response during an endless run = %+v, want ID 2", got)
	}
	if err := s.requests.Close(); err != nil {
		t.Fatal(err)
	}
	var r Response
	if err := s.in.Decode(&r); !errors.Is(err, io.EOF) {
		t.Errorf("Decode() after closing the requests = %+v, %v; want EOF", r, err)
	}
}

func TestHelloDependsOnInput(t *testing.T) {
	a, a2, b := start(t, "a").hello, start(t, "a").hello, start(t, "b").hello
	if a != a2 || a.Input == b.Input || a.Version != Version || a.Build != "b1" {
		t.Errorf("hellos for the inputs a, a and b = %+v, %+v, %+v; "+
			"want the first two equal, with Version %d and Build b1, and another Input in the last", a, a2, b, Version)
	}
}
