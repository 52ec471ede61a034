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
		if l := t.excuse(name, describeFailure(t.events, len(t.events), name)); l != nil {
			o.status, o.message = notSimulated, l.String()+"; skipped"
		}
	}
	if o.status == failed {
		test := cmp.Or(t.failedIn, t.suspects("")[0])
		if test != "" && !within(test, name) {
			o.message = test + ": " + o.message
		}
		if o.excuse = t.excuse(test, o.message); o.excuse != nil {
			o.hindered = []string{test}
		}
	}
	return o
}

// culprit returns the top-level test to blame if a run of several tests has failed; "" if none has begun.
func (t *transcript) culprit() string {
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

// reservedHost matches the hosts that no real machine reaches either (RFC 2606, RFC 3849, RFC 5737).
var reservedHost = regexp.MustCompile(`(^|\.)(invalid|test|example)$|^(192\.0\.2|198\.51\.100|203\.0\.113)\.|^\[2001:db8:`)

// excuse returns a lack that may explain why a test or subtest has ended with a message, or nil: one that the message
// names, or else one that the test or a parent would not have on a real machine.
func (t *transcript) excuse(test, message string) *lack {
	if strings.HasPrefix(message, "data race") {
		return nil
	}
	i := slices.IndexFunc(t.lacks, func(l lack) bool { return strings.Contains(message, l.Name) })
	if i < 0 {
		i = slices.IndexFunc(t.lacks, func(l lack) bool {
			return !reservedHost.MatchString(l.Name) &&
				slices.ContainsFunc(l.tests, func(parent string) bool { return within(test, parent) })
		})
	}
	if i < 0 {
		return nil
	}
	return new(t.lacks[i])
}
