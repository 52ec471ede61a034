package agentmodel

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"strings"
	"time"

	"tribune/scenarios/model/mismatch"
	"tribune/scenarios/model/outside"
)

// tolerance is the time that a probe may spend in the network and in the agent.
const tolerance = 100 * time.Millisecond

// secret is the value of a parameter in the URL of some checks. Their output must hide it.
const secret = "s3cret"

// probeName returns the name under which package outside reports the probes of a check, or "" if it does not.
func (c checkSpec) probeName() string {
	switch target, _, _ := strings.Cut(c.HTTP+c.GRPC, "?"); {
	case len(c.Args) > 1:
		return c.Args[1]
	case strings.Contains(target, "/"):
		return path.Base(target)
	}
	return ""
}

// period returns the time within which a check completes a probe.
func (c checkSpec) period() time.Duration {
	return duration(c.Interval) + duration(c.Timeout) + 2*tolerance
}

// isSlow reports whether a run does not wait for the probes of a check. They are recorded, so the model is exact without that.
func (c checkSpec) isSlow() bool {
	return c.probeName() != "" && duration(c.Interval) > minFailureLimit
}

// checkProbed returns an error if a check has missed a probe that would have been recorded.
func (c Check) checkProbed(id string, now time.Duration) error {
	if pause := now - max(c.run.started, c.run.probed); c.spec.probeName() != "" && pause > c.spec.period() {
		return mismatch.Got("the check %q has not probed for %v", id, pause.Round(time.Millisecond)).
			Want("a probe every %s", c.spec.Interval)
	}
	return nil
}

// request returns outside.Probe.Request for the probes of a check.
func (c checkSpec) request() string {
	u, err := url.Parse(c.HTTP)
	if c.HTTP == "" || err != nil {
		return strings.Join(c.Args, "|")
	}
	h := http.Header{"Host": {u.Host}, "User-Agent": {"Consul Health Check"}, "Accept": {"text/plain, text/*, */*"}}
	for name, values := range c.Header {
		h[http.CanonicalHeaderKey(name)] = values
	}
	return outside.DescribeRequest(cmp.Or(c.Method, http.MethodGet), u.RequestURI(), c.TLSServerName, h, c.Body)
}

// resultOf returns the result of a probe that gets an answer.
func (c checkSpec) resultOf(answer string) result {
	answer = cmp.Or(answer, passing)
	r := result{Status: answer, Output: answer}
	switch {
	case answer == outside.Silent, answer == outside.Moved && c.DisableRedirects, c.TCPUseTLS && !c.TLSSkipVerify:
		return result{Status: critical, anyOutput: true}
	case answer == outside.Moved:
		return c.resultOf(passing)
	case c.HTTP != "":
		code, kept := outside.StatusCode(answer), min(cmp.Or(c.OutputMaxSize, len(answer)), len(answer))
		shown := strings.Replace(c.HTTP, "token="+secret, "token=***", 1)
		r.Output = fmt.Sprintf("HTTP %s %s: %d %s Output: %s", cmp.Or(c.Method, http.MethodGet), shown, code,
			http.StatusText(code), answer[len(answer)-kept:])
	case c.Args == nil:
		r.anyOutput = true
	}
	return r
}

// Serve records that the service for a type of check now gives another answer.
func (a *Agent) Serve(kind, answer string, now time.Duration) {
	a.answers[kind] = answer
	a.awaitProbes(now, func(c Check) bool { return c.Type == kind && c.spec.probeName() == "" })
}

// awaitProbes postpones Settled until the selected checks have probed.
func (a *Agent) awaitProbes(now time.Duration, selects func(Check) bool) {
	for _, c := range a.Checks {
		if c.spec.Interval != "" && !c.spec.isSlow() && selects(c) {
			a.settled = max(a.settled, now+c.spec.period()+duration(c.spec.Timeout))
		}
	}
}

// Settled returns the time from which the model is exact. Before it, a check may or may not have probed.
func (a *Agent) Settled() time.Duration { return a.settled }

// Counting reports whether further probes will change the status of a check, although its service stays as it is.
func (a *Agent) Counting() bool {
	for _, c := range a.Checks {
		if c.spec.probeName() != "" && !c.spec.isSlow() && c.run.answer != cmp.Or(a.answers[c.Type], passing) {
			return true
		}
	}
	return false
}

// Probed records a probe. It returns an error unless the definition of a check describes its content and its time.
func (a *Agent) Probed(p outside.Probe) error {
	for id, c := range a.Checks {
		if c.spec.probeName() != p.Name || p.Began < c.run.started {
			continue
		}
		pause, took := p.Began-c.run.probed, p.Ended-p.Began
		mayBeCancelled := a.mayRemove(c.owner, p.Ended) && took < duration(c.spec.Timeout)
		switch {
		case p.Request != c.spec.request():
			return mismatch.Got("the check %q sent %s", id, p.Request).Want("%s", c.spec.request())
		case c.run.probed > 0 && (pause-duration(c.spec.Interval)).Abs() > tolerance:
			return mismatch.Got("the check %q probed again after %v", id, pause.Round(time.Millisecond)).
				Want("%s", c.spec.Interval)
		case p.Answer == outside.Silent && !mayBeCancelled && (took-duration(c.spec.Timeout)).Abs() > tolerance:
			return mismatch.Got("the check %q gave up after %v", id, took.Round(time.Millisecond)).
				Want("%s", c.spec.Timeout)
		}
		a.count(id, p)
		return nil
	}
	if p.Began > a.changed+tolerance {
		return mismatch.Got("the removed check of %s probed at %v", p.Name, p.Began).Want("no more probes")
	}
	return nil
}

// count applies the thresholds of a check to a probe.
func (a *Agent) count(id string, p outside.Probe) {
	s, r := a.Checks[id].spec, a.Checks[id].run
	next := s.resultOf(p.Answer)
	if a.MayBeEarlier && strings.Contains(s.HTTP, secret) { // releases up to 0.12.0 show it
		next = result{Status: next.Status, anyOutput: true}
	}
	r.probed, r.answer = p.Ended, ""
	failed := next.Status == critical
	if failed {
		r.successes, r.failures = 0, r.failures+1
	} else {
		r.successes, r.failures = r.successes+1, 0
	}
	switch {
	case !failed && r.successes >= s.SuccessBeforePassing, failed && r.failures >= s.FailuresBeforeCritical:
		r.answer = p.Answer
	case failed && s.FailuresBeforeWarning > 0 && r.failures >= s.FailuresBeforeWarning:
		next.Status = warning
	default:
		return
	}
	a.report(id, next, p.Ended, p.Ended)
}
