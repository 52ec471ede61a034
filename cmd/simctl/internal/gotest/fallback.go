package gotest

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

// This file runs go test on the real machine.

// fallBack replaces the outcomes of the tests that are not simulated by those of go test.
func (s *Suite) fallBack(ctx context.Context, b *batch) {
	pending := slices.DeleteFunc(slices.Clone(b.verdicts), func(v *verdict) bool { return v.shown.status != notSimulated })
	for len(pending) > 0 {
		selection := ""
		for _, v := range pending {
			selection = either(selection, v.test.run)
		}
		output, err := s.goTest(ctx, b.pkg, append([]string{"-json"}, s.realArgs(b.pkg, selection)...))
		if ctx.Err() != nil {
			return
		}
		run := realRun{parseJSON(output), err}
		anyBegan := slices.ContainsFunc(pending, func(v *verdict) bool { return run.began(v.test.name) })
		var unreached []*verdict // after a test that has ended the process
		for _, v := range pending {
			if err != nil && anyBegan && !run.began(v.test.name) {
				unreached = append(unreached, v)
				continue
			}
			o := run.judge(v.test.name)
			o.test = v.test
			o.whyReal = v.shown.message
			v.shown = o
		}
		pending = unreached
	}
}

// realArgs returns the arguments of go test for the tests that a pattern selects.
func (s *Suite) realArgs(p *pkg, selection string) []string {
	args := append(s.o.goFlags(), "-count=1", "-timeout="+s.o.Timeout.String(), "-run="+selection)
	if s.o.Skip != "" {
		args = append(args, "-skip="+s.o.Skip)
	}
	if len(s.o.CPUs) > 0 {
		args = append(args, "-cpu="+formatCPUs(s.o.CPUs))
	}
	args = append(args, p.path)
	if len(s.o.Args) > 0 {
		args = slices.Concat(args, []string{"-args"}, s.o.Args)
	}
	return args
}

// goTest runs go test, adds its coverage to that of the package, and returns its output.
func (s *Suite) goTest(ctx context.Context, p *pkg, args []string) (string, error) {
	dir, err := os.MkdirTemp("", "simctl-test")
	if err != nil {
		return "", err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	words := append([]string{"test", "-vet=off"}, s.coverFlags...)
	profile := filepath.Join(dir, "cover.out")
	if s.o.Cover.Mode != "" {
		words = append(words, "-coverprofile="+profile)
	}
	cmd := exec.CommandContext(ctx, "go", append(words, args...)...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // the go command does not pass signals on to the test
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) }
	cmd.WaitDelay = 5 * time.Second
	output, err := cmd.CombinedOutput()
	covered, _ := os.ReadFile(profile) // a test that crashes leaves none
	p.coverage.add(string(covered))
	return string(output), err
}

// parseJSON parses the output of go test -json for one package. Errors of the go command itself are plain lines.
func parseJSON(output string) (events []event) {
	partial := "" // a long line comes in several events
	for line := range strings.Lines(output) {
		var e jsonEvent
		if json.Unmarshal([]byte(line), &e) != nil {
			e = jsonEvent{Output: line}
		}
		word := strings.ToUpper(e.Action)
		switch {
		case e.Output != "":
			text, complete := strings.CutSuffix(partial+e.Output, "\n")
			partial = ""
			if !complete {
				partial = text
			} else if !progressLine.MatchString(text) && !resultLine.MatchString(text) {
				events = append(events, event{test: e.Test, text: text})
			}
		case e.Test == "":
		case e.Action == "run", e.Action == "pause", e.Action == "cont":
			events = append(events, event{test: e.Test, text: fmt.Sprintf("=== %-5s %s", word, e.Test), action: e.Action})
		case e.Elapsed != nil:
			events = append(events, resultEvent(e.Test, e.Action, *e.Elapsed))
		}
	}
	return events
}

// realRun is the result of one go test.
type realRun struct {
	events []event
	err    error
}

func (r realRun) began(test string) bool { return finalAction(r.events, test) != "" }

// blames reports whether an event shows that its test has failed, or has never ended.
func (r realRun) blames(e event) bool {
	return e.action == "fail" || e.action == "run" && finalAction(r.events, e.test) == "run"
}

// judge returns the outcome of a top-level test. A failure of no test, such as one of TestMain, counts for all.
func (r realRun) judge(name string) *outcome {
	failsAll := r.err != nil && !slices.ContainsFunc(r.events, r.blames)
	o := &outcome{}
	for _, e := range r.events {
		if failsAll {
			e.test = cmp.Or(e.test, name)
		}
		if within(e.test, name) {
			o.events = append(o.events, e)
		}
	}
	switch {
	case failsAll || slices.ContainsFunc(o.events, r.blames):
		o.status = failed
		o.failure = max(slices.IndexFunc(o.events, func(e event) bool { return e.action == "fail" }), 0)
		if failsAll {
			o.explain(name, "go test: "+r.err.Error())
		}
	case finalAction(o.events, name) == "pass":
		o.status = passed
	}
	return o
}
