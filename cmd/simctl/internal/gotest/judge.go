package gotest

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
	"strings"

	"tribune/cmd/simctl/internal/testbed"
)

// judge derives the outcome of a run from its transcript, and from the error of its process.
func judge(t transcript, name string, err error) *outcome {
	t.focus(name)
	o := &outcome{status: failed, message: t.message, events: t.events, failure: t.failure}
	if t.result != nil {
		o.result = *t.result
	}
	action := finalAction(t.events, name)
	switch r := o.result; {
	case t.result == nil:
		o.explain(name, cmp.Or(err, errors.New("the run ended without a result")).Error())
	case r.Refused != "" && t.message == "":
		o.status, o.message = notSimulated, r.Refused
		o.hindered = t.suspects(r.RefusedIn)
	case r.Refused != "": // it had already failed
	case r.Waiting != "":
		o.explainHang(name)
	case r.Err != "" || action == "fail":
		o.message = cmp.Or(o.message, lastWords(t.events, name)+cmp.Or(r.Err, "failed"))
	case action == "pass":
		o.status, o.message = passed, ""
	case action == "run":
		o.explain(name, "the test binary exited during the test")
	default: // by the test, or by TestMain
		o.status = skipped
		if action == "" {
			name = ""
		}
		if l, _ := t.lackOf(name, describeFailure(t.events, len(t.events), name)); l != nil {
			o.status, o.message = notSimulated, l.String()+"; skipped"
		}
	}
	if o.status == failed {
		test := cmp.Or(t.failedIn, t.suspects("")[0])
		if test != "" && !within(test, name) {
			o.message = test + ": " + o.message
		}
		if l, evident := t.lackOf(test, o.message); evident {
			o.excuse, o.hindered = l, []string{test}
		} else {
			o.lacked = l
		}
	}
	return o
}

// culprit returns the top-level test to blame if a run of several tests has failed; "" if none has begun.
func (t *transcript) culprit() string {
	if r := t.result; r != nil && r.Waiting == "" && len(r.Findings) > 0 && r.Findings[0].Label != "" {
		return topLevel(r.Findings[0].Label)
	}
	last := ""
	for _, e := range t.events {
		last = cmp.Or(e.test, last)
	}
	return topLevel(cmp.Or(t.failedIn, t.suspects("")[0], last))
}

// lack is something that one of some tests did not get. The test "" stands for initializers and TestMain.
type lack struct {
	testbed.Lack
	tests []string
}

// symptoms match the messages of failures that each kind of lack causes.
var symptoms = [...]*regexp.Regexp{
	testbed.OutsideHost: regexp.MustCompile(`no such host|no route to host|unreachable|i/o timeout|deadline exceeded|dial (tcp|udp)`),
	testbed.SystemFile:  regexp.MustCompile(`no such file or directory`),
	testbed.MemStats:    regexp.MustCompile(``), // any, since excuseHolds can check it
}

func (l lack) concerns(test string) bool {
	return slices.ContainsFunc(l.tests, func(parent string) bool { return within(test, parent) })
}

// namedIn reports whether a message has the name as packages net and os put it into their errors.
func (l lack) namedIn(message string) bool {
	return strings.Contains(message, "lookup "+l.Name) ||
		strings.Contains(message, l.Name+": ") && symptoms[l.Kind].MatchString(message)
}

// lackOf returns a lack that may be why a test or subtest has ended with a message, or nil. It reports whether the
// message shows that.
func (t *transcript) lackOf(test, message string) (first *lack, evident bool) {
	for _, l := range t.lacks {
		if l.namedIn(message) || l.concerns(test) && symptoms[l.Kind].MatchString(message) {
			return &l, true
		}
		if first == nil && l.concerns(test) {
			first = &l
		}
	}
	return first, false
}
