package gotest

import (
	"bufio"
	"encoding/json"
	"io"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"tribune/cmd/simctl/internal/testbed"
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
	events  []event
	message string          // the first failure, in one line
	failure int             // the index in events at which it shows
	result  *testbed.Result // nil if the process died
}

// marker begins the lines of package testing with -test.v=test2json, even in the middle of another line.
const marker = "\x16"

// maxEvents is the number of lines after which a transcript forgets the older half of the tests' own output.
const maxEvents = 200_000

var (
	progressLine = regexp.MustCompile(`^=== (RUN|PAUSE|CONT|NAME) *(.*)`)
	resultLine   = regexp.MustCompile(`^ *--- (PASS|FAIL|SKIP): (\S+) \(([\d.]+)s\)`)
	logLine      = regexp.MustCompile(`^    \S+\.go:\d+: `)
	raceLocation = regexp.MustCompile(`^      (\S+\.go:\d+)`)
)

// parse reads the output of a run of the top-level test name, to its end.
func parse(r io.Reader, name string) transcript {
	p := parser{name: name, current: name}
	for lines := bufio.NewReader(r); ; {
		line, err := lines.ReadString('\n')
		text, framed, isFramed := strings.Cut(strings.TrimSuffix(line, "\n"), marker)
		if text != "" || !isFramed && err == nil {
			p.output(text)
		}
		if isFramed {
			p.framing(framed)
		}
		if err != nil {
			break
		}
	}
	if p.failed {
		p.message = describeFailure(p.events, p.failure)
	} else {
		p.failure = len(p.events)
	}
	return p.transcript
}

type parser struct {
	transcript
	name, current string // the top-level test, and the test that prints
	failed        bool   // failure is set
	forgotten     int    // the number of events that maxEvents does not count
}

func (p *parser) fail() {
	if !p.failed {
		p.failed, p.failure = true, len(p.events)
	}
}

// output handles a line that does not come from package testing itself.
func (p *parser) output(text string) {
	if value, ok := strings.CutPrefix(text, "tribune: node "+testbed.Node+" panics: "); ok {
		text = "panic: " + value
		p.fail()
	}
	if text == "WARNING: DATA RACE" || strings.HasPrefix(text, "fatal error: ") ||
		strings.HasPrefix(text, "tribune: ") && !strings.HasPrefix(text, "tribune: busy loop") {
		p.fail()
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
		_ = json.Unmarshal([]byte(encoded), &p.result) // a line that is cut off leaves it nil
	} else if marker+text == testbed.FailureLine {
		p.fail()
	} else if m := progressLine.FindStringSubmatch(text); m != nil {
		if p.current = m[2]; p.current == "" {
			p.current = p.name
		}
		if m[1] != "NAME" {
			p.events = append(p.events, event{test: p.current, text: text, action: strings.ToLower(m[1])})
		}
	} else if m := resultLine.FindStringSubmatch(text); m != nil {
		elapsed, _ := strconv.ParseFloat(m[3], 64) // 0 is as good as any other value
		p.current = m[2]
		p.events = append(p.events, event{m[2], text, strings.ToLower(m[1]), elapsed})
		if m[1] == "FAIL" { // an example fails without a call of Fail
			p.fail()
		}
	} else if text != "PASS" && text != "FAIL" { // the reports have their own last line
		p.output(text)
	}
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

// describeFailure returns a message for a failure that showed just before events[at], or in it.
func describeFailure(events []event, at int) string {
	var after []string
	for _, e := range events[at:min(at+200, len(events))] {
		if e.action == "" {
			after = append(after, e.text)
		}
	}
	// Package testing reports a failure before it prints the panic of a test.
	switch first := append(after, "")[0]; {
	case first == "WARNING: DATA RACE":
		return "data race: " + strings.Join(raceAccesses(after), ", ")
	case strings.HasPrefix(first, "panic: "), strings.HasPrefix(first, "fatal error: "):
		return oneLine([]string{first})
	case strings.HasPrefix(first, "tribune: "):
		return strings.TrimPrefix(first, "tribune: ")
	case first == "got:":
		return oneLine(after)
	}
	var message []string
	for _, e := range slices.Backward(events[:at]) {
		message = slices.Insert(message, 0, e.text)
		if logLine.MatchString(e.text) {
			return oneLine(message)
		}
		if !strings.HasPrefix(e.text, "        ") { // no continuation of a message
			break
		}
	}
	return "failed without a message"
}

// raceAccesses returns the two accesses in a report of the race detector, such as "read at a.go:12".
func raceAccesses(report []string) (accesses []string) {
	kind := ""
	for _, line := range report {
		if before, _, ok := strings.Cut(line, " at 0x"); ok && len(accesses) < 2 {
			kind = strings.ToLower(before)
		}
		if m := raceLocation.FindStringSubmatch(line); m != nil && kind != "" && !strings.Contains(m[1], "runtime/") {
			accesses, kind = append(accesses, kind+" at "+path.Base(m[1])), ""
		}
	}
	return accesses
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
