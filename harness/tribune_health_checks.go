package harness

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"tribune/sim/trace"
)

// criticalChecks are the health checks that are critical now, as far as the logs of the agents show, oldest first.
type criticalChecks []criticalCheck

// A criticalCheck is a health check that an agent has found critical.
type criticalCheck struct {
	agent, id    string
	reason       string
	awaitsOutput bool   // its output has several lines, which follow in the log
	reaped       string // the ID of its service, if the agent has deregistered that because of the check
}

// The lines of an agent about its checks; see packages impl/local/check and impl/local. The value of an attribute may be quoted.
var (
	checkFails      = regexp.MustCompile(`Check is now critical: check=("[^"]*"|\S+)(?: output=(.*))?`)
	outputLine      = regexp.MustCompile(`^  \| (.*)`)
	checkExpires    = regexp.MustCompile(`Check missed TTL, is now critical: check=("[^"]*"|\S+)`)
	checkRecovers   = regexp.MustCompile(`check changed status: check=("[^"]*"|\S+) from=critical`)
	checkRemoved    = regexp.MustCompile(`Deregistered check: check=("[^"]*"|\S+)`)
	serviceReaped   = regexp.MustCompile(`critical for too long: service=("[^"]*"|\S+) check=("[^"]*"|\S+)`)
	serviceRemoved  = regexp.MustCompile(`Deregistered service: service=("[^"]*"|\S+)`)
	serviceReturned = regexp.MustCompile(`Synced service: service=("[^"]*"|\S+)`)
)

// observe updates the checks with a log line or a process event of an agent.
func (all *criticalChecks) observe(e trace.Event) {
	var groups []string
	matches := func(line *regexp.Regexp) bool {
		groups = line.FindStringSubmatch(e.Text)
		for i := range groups {
			groups[i] = strings.Trim(groups[i], `"`)
		}
		return groups != nil
	}
	forget := func(which func(criticalCheck) bool) {
		*all = slices.DeleteFunc(*all, func(c criticalCheck) bool { return c.agent == e.Node && which(c) })
	}
	record := func(c criticalCheck) {
		forget(func(old criticalCheck) bool { return old.id == c.id })
		c.agent = e.Node
		*all = append(*all, c)
	}
	switch {
	case e.Kind == trace.Life && strings.HasPrefix(e.Text, "start "): // the new process runs its checks again
		forget(func(c criticalCheck) bool { return c.reaped == "" })
	case matches(checkFails):
		record(criticalCheck{id: groups[1], reason: groups[2], awaitsOutput: !strings.Contains(e.Text, " output=")})
	case matches(outputLine):
		if i := slices.IndexFunc(*all, func(c criticalCheck) bool { return c.agent == e.Node && c.awaitsOutput }); i >= 0 {
			(*all)[i].reason = groups[1]
			(*all)[i].awaitsOutput = false
		}
	case matches(checkExpires):
		record(criticalCheck{id: groups[1], reason: "its TTL has expired"})
	case matches(serviceReaped):
		record(criticalCheck{id: groups[2], reason: "the agent has deregistered its service", reaped: groups[1]})
	case matches(checkRecovers), matches(checkRemoved):
		forget(func(c criticalCheck) bool { return c.id == groups[1] })
	case matches(serviceRemoved):
		forget(func(c criticalCheck) bool { return c.reaped == "" && c.mayBelongTo(groups[1]) })
	case matches(serviceReturned):
		forget(func(c criticalCheck) bool { return c.reaped == groups[1] })
	}
}

// mayBelongTo reports whether the check may be one of a service. Only a default ID, such as service:web:2, shows that it is not.
func (c criticalCheck) mayBelongTo(service string) bool {
	rest, isDefault := strings.CutPrefix(c.id, "service:")
	return !isDefault || rest == service || strings.HasPrefix(rest, service+":")
}

// String describes the latest few checks.
func (all criticalChecks) String() string {
	const limit = 3
	var texts []string
	for _, c := range all[max(0, len(all)-limit):] {
		text := fmt.Sprintf("%s at %s", c.id, c.agent)
		if c.reason != "" {
			text += " (" + c.reason + ")"
		}
		texts = append(texts, text)
	}
	if more := len(all) - limit; more > 0 {
		texts = append(texts, fmt.Sprintf("and %d more", more))
	}
	return strings.Join(texts, "; ")
}
