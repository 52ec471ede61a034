package gotest

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"tribune/cmd/simctl/internal/testbed"
	"tribune/cmd/simctl/internal/testrt"
	"tribune/sim/detrt"
)

// event is a line that a test binary printed.
type event struct {
	test    string  // the test or subtest to which it belongs
	text    string  // without the line break
	action  string  // for a line of package testing, the action of go test -json, such as "run" or "fail"
	elapsed float64 // for a result, in seconds
}

// transcript is the parsed output of a run.
type transcript struct {
	events   []event
	message  string          // the first failure, in one line
	failure  int             // the index in events at which it shows
	failedIn string          // the test or subtest that it belongs to
	lacks    []lack          // before the first failure
	running  []string        // the tests and subtests that have begun, and neither pause nor have ended
	coverage string          // the profile
	result   *testbed.Result // nil if the process died
}

// suspects returns the innermost running tests for which a goroutine of the named test may work; "" stands for any test.
func (t *transcript) suspects(name string) (tests []string) {
	for _, test := range t.running {
		isChild := func(other string) bool { return other != test && within(other, test) }
		if (name == "" || within(test, name)) && !slices.ContainsFunc(t.running, isChild) {
			tests = append(tests, test)
		}
	}
	if tests == nil {
		return []string{name}
	}
	return tests
}

// focus leaves only the events of one top-level test. It gets the lines that belong to no test, and those of the first
// failure if no failing subtest has them: the runtime prints a race or a panic amid the output of any test.
func (t *transcript) focus(name string) {
	if rest := t.events[t.failure:]; len(rest) > 0 {
		owner := rest[0].test
		if action := finalAction(t.events, owner); action == "pass" || action == "skip" || !within(owner, name) {
			for i := 0; i < len(rest) && rest[i].action == "" && rest[i].test == owner; i++ {
				rest[i].test = name
			}
		}
	}
	kept, failure := t.events[:0], 0
	for i, e := range t.events {
		if e.test = cmp.Or(e.test, name); within(e.test, name) {
			kept = append(kept, e)
		}
		if i < t.failure {
			failure = len(kept)
		}
	}
	t.events, t.failure = kept, failure
}

// marker begins the lines of package testing with -test.v=test2json, even in the middle of another line.
const marker = "\x16"

// maxEvents is the number of lines after which a transcript forgets the older half of the tests' own output.
const maxEvents = 200_000

var (
	progressLine = regexp.MustCompile(`^=== (RUN|PAUSE|CONT|NAME) *(.*)`)
	resultLine   = regexp.MustCompile(`^ *--- (PASS|FAIL|SKIP): (\S+) \(([\d.]+)s\)`)
	logLine      = regexp.MustCompile(`    \S+\.go:\d+: .*`) // it may follow output without a line break
	raceLocation = regexp.MustCompile(`^      (\S.*\.go:\d+)`)
)

// parse reads the output of a run to its end.
func parse(r io.Reader) transcript {
	var p, late parser // late gets the lines after the first result
	for lines := bufio.NewReader(r); ; {
		line, err := lines.ReadString('\n')
		text, framed, isFramed := strings.Cut(strings.TrimSuffix(line, "\n"), marker)
		current := &p
		if p.result != nil {
			current = &late
		}
		if text != "" || !isFramed && err == nil {
			current.output(text)
		}
		if isFramed {
			current.framing(framed)
		}
		if err != nil {
			break
		}
	}
	if p.result = cmp.Or(late.result, p.result); p.result != nil {
		p.result.Findings = append(late.crash(), p.result.Findings...)
	}
	if p.failed {
		p.message = describeFailure(p.events, p.failure, p.failedIn)
	} else {
		p.failure = len(p.events)
	}
	return p.transcript
}

type parser struct {
	transcript
	current   string // the test that prints
	failed    bool   // failure is set
	forgotten int    // the number of events that maxEvents does not count
}

func (p *parser) fail(test string) {
	if !p.failed && p.result == nil { // a crash after the findings comes too late to be one
		p.failed, p.failure, p.failedIn = true, len(p.events), test
	}
}

// output handles a line that does not come from package testing itself.
func (p *parser) output(text string) {
	if value, ok := strings.CutPrefix(text, testrt.PanicLine); ok {
		text = "panic: " + value
		p.fail(p.current)
	}
	if text == "WARNING: DATA RACE" || strings.HasPrefix(text, "fatal error: ") || specFailed.MatchString(text) ||
		strings.HasPrefix(text, "tribune: ") && !strings.HasPrefix(text, "tribune: busy loop") {
		p.fail(p.current)
	}
	if len(p.events)-p.forgotten >= maxEvents {
		p.forget()
	}
	p.events = append(p.events, event{test: p.current, text: strings.Map(withoutMarkup, text)})
}

// withoutMarkup drops the control characters with which Go 1.27 marks the messages of errors.
func withoutMarkup(r rune) rune {
	if r == '\x0e' || r == '\x0f' {
		return -1
	}
	return r
}

// forget drops half of maxEvents, but nothing before the first failure, if there was one.
func (p *parser) forget() {
	from := p.forgotten
	if p.failed {
		from = max(from, min(p.failure+maxEvents/4, len(p.events)))
	}
	to := min(from+maxEvents/2, len(p.events))
	kept := slices.DeleteFunc(slices.Clone(p.events[from:to]), func(e event) bool { return e.action == "" })
	kept = append(kept, event{test: p.current, text: "... (simctl drops lines here)"})
	p.events = slices.Replace(p.events, from, to, kept...)
	p.forgotten = from + len(kept)
}

// framing handles a line after a marker.
func (p *parser) framing(text string) {
	if encoded, ok := strings.CutPrefix(marker+text, testbed.ResultLine); ok {
		var result testbed.Result
		if json.Unmarshal([]byte(encoded), &result) == nil { // the line may be cut off
			p.result = &result
		}
	} else if quoted, ok := strings.CutPrefix(marker+text, testbed.CoverageLine); ok {
		p.coverage, _ = strconv.Unquote(quoted) // a line that is cut off leaves it empty
	} else if test, ok := strings.CutPrefix(marker+text, testbed.FailureLine); ok {
		p.fail(cmp.Or(strings.TrimSpace(test), p.current))
	} else if l, ok := parseLack(marker + text); ok {
		if !p.failed && len(p.lacks) < maxEvents {
			p.lacks = append(p.lacks, lack{l, p.suspects(l.Test)})
		}
	} else if m := progressLine.FindStringSubmatch(text); m != nil {
		p.current = m[2]
		if m[1] != "NAME" {
			p.setRunning(m[2], m[1] != "PAUSE")
			p.events = append(p.events, event{test: p.current, text: text, action: strings.ToLower(m[1])})
		}
	} else if m := resultLine.FindStringSubmatch(text); m != nil {
		elapsed, _ := strconv.ParseFloat(m[3], 64) // 0 is as good as any other value
		p.current = topLevel(m[2])
		p.setRunning(m[2], false)
		p.events = append(p.events, event{m[2], text, strings.ToLower(m[1]), elapsed})
		if m[1] == "FAIL" { // an example fails without a call of Fail
			p.fail(m[2])
		}
	} else if text != "PASS" && text != "FAIL" { // the reports have their own last line
		p.output(text)
	}
}

func (p *parser) setRunning(test string, running bool) {
	p.running = slices.DeleteFunc(p.running, func(name string) bool { return name == test })
	if running {
		p.running = append(p.running, test)
	}
}

func parseLack(line string) (l testbed.Lack, ok bool) {
	_, err := fmt.Sscanf(line, testbed.LackLine, &l.Kind, &l.Name, &l.Test)
	return l, err == nil
}

// finalAction returns the last of the actions run, pass, fail and skip of a test; "" if there is none.
func finalAction(events []event, test string) string {
	for _, e := range slices.Backward(events) {
		if e.test == test && e.action != "" && e.action != "pause" && e.action != "cont" {
			return e.action
		}
	}
	return ""
}

// describeFailure returns a message for a failure of a test that showed just before events[at], or in it.
func describeFailure(events []event, at int, test string) string {
	var after []string
	for _, e := range events[at:min(at+200, len(events))] {
		if e.action == "" {
			after = append(after, e.text)
		}
	}
	// Package testing reports a failure before it prints the panic of a test.
	switch first := append(after, "")[0]; {
	case first == "WARNING: DATA RACE":
		accesses, _ := raceAccesses(events[at:])
		return "data race: " + strings.Join(accesses, ", ")
	case strings.HasPrefix(first, "panic: "), strings.HasPrefix(first, "fatal error: "):
		first, _, _ = strings.Cut(first, " [recovered") // by package testing
		return oneLine([]string{first})
	case strings.HasPrefix(first, "tribune: "):
		return strings.TrimPrefix(first, "tribune: ")
	case specFailed.MatchString(first):
		return describeSpec(after)
	case first == "got:":
		return oneLine(after)
	}
	var message []string
	for _, e := range slices.Backward(events[:at]) {
		switch first := logLine.FindString(e.text); {
		case e.test != test:
		case strings.HasPrefix(e.text, "        "): // the continuation of a message
			message = append(message, e.text)
		case first != "":
			message = append(message, first)
			slices.Reverse(message)
			return oneLine(message)
		default: // other goroutines print between a message and its failure
			message = nil
		}
	}
	return "failed without a message"
}

// raceAccesses returns the two accesses in a report of the race detector, such as "read at a.go:12", and their sites.
func raceAccesses(report []event) (accesses []string, sites []detrt.Site) {
	kind := ""
	for _, e := range report {
		line := e.text
		if before, _, ok := strings.Cut(line, " at 0x"); ok && len(accesses) < 2 {
			kind = strings.ToLower(before)
		}
		if m := raceLocation.FindStringSubmatch(line); m != nil && kind != "" && !strings.Contains(m[1], "runtime/") {
			sites = append(sites, parseSite(m[1]))
			accesses, kind = append(accesses, kind+" at "+path.Base(m[1])), ""
		}
	}
	return accesses, sites
}

// parseSite parses a text that is known to have the form FILE:LINE.
func parseSite(place string) detrt.Site {
	colon := strings.LastIndexByte(place, ':')
	line, _ := strconv.Atoi(place[colon+1:])
	return detrt.Site{File: place[:colon], Line: line}
}

// lastWords returns the line that may explain an exit, with a separator; "" if there is none. After a test that has
// passed, that is the beginning of TestMain's complaint. Otherwise it is the last line.
func lastWords(events []event, name string) (words string) {
	for _, e := range slices.Backward(events) {
		if e.action != "" || words != "" && finalAction(events, name) != "pass" {
			break
		}
		if strings.TrimSpace(e.text) != "" {
			words = oneLine([]string{e.text}) + "; "
		}
	}
	return words
}

// oneLine joins the lines of a message, without the stack that testify adds, and shortens it.
func oneLine(lines []string) string {
	const maxRunes = 200
	text := strings.Join(strings.Fields(strings.Join(lines, " ")), " ")
	if before, rest, ok := strings.Cut(text, " Error Trace: "); ok {
		if _, after, ok := strings.Cut(rest, " Error: "); ok {
			text = before + " " + after
		}
	}
	if runes := []rune(text); len(runes) > maxRunes {
		return string(runes[:maxRunes]) + "..."
	}
	return text
}
