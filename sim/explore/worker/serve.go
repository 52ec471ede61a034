package worker

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"syscall"
	"time"

	"tribune/sim/explore"
	"tribune/sim/explore/watchdog"
)

// Requested reports whether a campaign has started this program.
func Requested() bool { return os.Getenv(Variable) != "" }

// Search is a search for failing cases of type C. Its functions, and all methods of its Subject, are called from
// several goroutines at once.
type Search[C any] struct {
	Name  string // the default name of the campaign
	Build string // the digest of this program
	Input string // everything else that determines the search, such as the text of a scenario

	Subject explore.Subject[C]
	// Format returns a case as the text of a file that includes the given comment. Parse is its inverse.
	Format func(c C, comment string) []byte
	Parse  func(text []byte) (C, error)
	// Shrink returns the smallest case that it finds within the limit and that fails with the same cause, and a
	// description of its failure.
	Shrink func(ctx context.Context, c C, cause string, limit time.Duration) (smallest C, description string, err error)
	// Command returns the value of [Failure.Command].
	Command func(c C, diverged bool) string
}

// The descriptors of the protocol. Standard output remains free for the messages of tests.
const (
	requestFD  = 3
	responseFD = 4
)

// The first case, and each case whose number is a multiple of repeatEvery, run twice to check determinism.
const repeatEvery = 50

// Serve handles the requests of the campaign that has started this program, until the campaign or the context ends.
func (s Search[C]) Serve(ctx context.Context) error {
	for _, fd := range []int{requestFD, responseFD} {
		syscall.CloseOnExec(fd)
		// Close interrupts a pending read only if the descriptor is non-blocking.
		if err := syscall.SetNonblock(fd, true); err != nil {
			return fmt.Errorf("%s is set, but no campaign has started this program: descriptor %d: %w", Variable, fd, err)
		}
	}
	responses := os.NewFile(responseFD, "responses")
	return errors.Join(s.serve(ctx, os.NewFile(requestFD, "requests"), responses), responses.Close())
}

func (s Search[C]) serve(ctx context.Context, requests io.ReadCloser, responses io.Writer) error {
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	running.Go(func() {
		<-ctx.Done()
		_ = requests.Close() // unblocks Decode below
	})

	slow := watchdog.New(ctx, s.warnSlow)
	defer slow.Stop()
	s.Subject = slow.Watch(s.Subject)

	var mu sync.Mutex // guards out
	in, out := json.NewDecoder(requests), json.NewEncoder(responses)
	hello := Hello{Version: Version, Name: s.Name, Build: s.Build, Input: fmt.Sprintf("%x", sha256.Sum256([]byte(s.Input)))}
	if err := out.Encode(hello); err != nil {
		return fmt.Errorf("write to the campaign: %w", err)
	}
	var corpus []entry[C]
	for {
		var r Request
		if err := in.Decode(&r); errors.Is(err, io.EOF) || ctx.Err() != nil {
			return nil
		} else if err != nil {
			return fmt.Errorf("read from the campaign: %w", err)
		}
		if r.Add != nil {
			// The corpus outlives builds, so skip any case that this build cannot parse.
			if c, err := s.Parse([]byte(r.Add.Case)); err == nil {
				corpus = append(corpus, entry[C]{c, r.Add.Features})
			}
			continue
		}
		snapshot := corpus // later appends do not change it
		running.Go(func() {
			response := s.handle(ctx, r, snapshot)
			mu.Lock()
			defer mu.Unlock()
			if ctx.Err() == nil && out.Encode(response) != nil {
				cancel() // the campaign has ended
			}
		})
	}
}

// warnSlow prints a case that holds up one of the worker's processors.
func (s Search[C]) warnSlow(r watchdog.SlowRun[C]) {
	fmt.Fprintf(os.Stderr, "%s: warning: this case has been running for %v:\n%s", s.Name, r.Took.Round(time.Second),
		s.Format(r.Case, "This case held up a campaign."))
}

// entry is a parsed Entry.
type entry[C any] struct {
	c        C
	features []string
}

func (s Search[C]) handle(ctx context.Context, r Request, corpus []entry[C]) Response {
	response := Response{ID: r.ID}
	var err error
	switch {
	case r.Run != 0:
		response.Run, err = s.run(ctx, r.Run, corpus)
	case r.Shrink != nil:
		response.Shrunk = s.shrink(ctx, *r.Shrink)
	default:
		err = errors.New("unknown request")
	}
	if err != nil {
		response.Error = err.Error()
	}
	return response
}

// run runs an exploration of one case, so that a campaign generates cases as package explore does.
func (s Search[C]) run(ctx context.Context, number uint64, corpus []entry[C]) (*Result, error) {
	o := explore.Options{First: number, Last: number}
	if number == 1 || number%repeatEvery == 0 {
		o.Again = 1
	}
	var result Result
	e := explore.New(s.Subject, o, func(r explore.Run[C]) {
		cause := r.Outcome.Failure
		if r.Differs {
			cause = "one case gave two different runs"
		}
		switch {
		case cause != "":
			result = Result{} // a supplement may fail after its case has passed
			result.Failure = &Failure{Cause: cause, Case: string(s.Format(r.Case, cause)),
				Command: s.Command(r.Case, r.Differs), Diverged: r.Differs}
		case r.Supplement:
			return
		case r.Kept:
			result.Entry = &Entry{Number: number, Case: string(s.Format(r.Case, "")), Features: r.Outcome.Features}
		}
		result.Unusual = cause == "" && r.Outcome.Unusual
		if cause == "" && len(r.Outcome.Gaps) > 0 {
			result.Gaps = &r.Outcome.Gaps
		}
	})
	for _, known := range corpus {
		e.Add(known.c, known.features)
	}
	if err := e.Explore(ctx); err != nil {
		return nil, err
	}
	return &result, nil
}

// shrink reports errors only in Shrunk.Description, since the finding is valid without a smaller case.
func (s Search[C]) shrink(ctx context.Context, r Shrink) *Shrunk {
	c, err := s.Parse([]byte(r.Failure.Case))
	var description string
	if err == nil {
		c, description, err = s.Shrink(ctx, c, r.Failure.Cause, r.Limit)
	}
	if err != nil {
		return &Shrunk{Description: "not shrunk: " + err.Error()}
	}
	return &Shrunk{Case: string(s.Format(c, description)), Description: description}
}
