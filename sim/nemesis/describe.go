package nemesis

import (
	"fmt"
	"strings"
	"time"
)

// Plan lists the injections as text, the timed ones first and then the triggered ones. It omits the timed ones that
// a branch cancels, or that do not begin before end, the end of the fault phase.
func (c Topology) Plan(injections []Injection, end time.Duration) string {
	var timed, triggered strings.Builder
	for _, s := range injections {
		if s.cancelled() || s.On == "" && s.Begin >= end {
			continue
		}
		text := c.Describe(s, s.Hits)
		if duration := c.HowLong(s, end); duration != "" {
			text += ", " + duration
		}
		if role := c.roleAtStart(s); role != "" {
			text += fmt.Sprintf(" (not injected if there is no %s at 0s)", role)
		}
		if s.On != "" {
			fmt.Fprintf(&triggered, "  %s:\n    %s\n", c.When(s)+s.branchSuffix(), text)
			continue
		}
		fmt.Fprintf(&timed, "  %9.3fs  %s\n", s.Begin.Seconds(), text)
	}
	text := fmt.Sprintf("For %v, faults are injected:\n", Duration{Duration: end})
	if timed.Len()+triggered.Len() == 0 {
		return text + "  none\n"
	}
	return text + timed.String() + triggered.String()
}

// roleAtStart returns the first role that an injection targets if it is timed at 0s, and otherwise "".
func (c Topology) roleAtStart(s Injection) string {
	for _, name := range s.Hits {
		if _, isRole := c.role(name); isRole && s.On == "" && s.Begin == 0 {
			return name
		}
	}
	return ""
}

// HowLong describes the duration of an injection, such as "for 10s", if the fault phase ends at
// end. It returns "" for an instant fault.
func (c Topology) HowLong(s Injection, end time.Duration) string {
	kind, _ := c.kind(s.Kind)
	switch {
	case kind.Instant:
		return ""
	case kind.Restarts && s.For == 0:
		return "started again at once"
	case s.For == untilHealed || s.On == "" && saturatingAdd(s.Begin, s.For) >= end:
		return fmt.Sprintf("until the fault phase ends at %v", end)
	}
	return fmt.Sprintf("for %v", s.For.Round(time.Millisecond))
}

// targetName describes a target.
func (c Topology) targetName(name string) string {
	if r, ok := c.role(name); ok {
		return r.Words
	}
	switch name {
	case here:
		return "that node"
	case peer:
		return "the node on the other side"
	}
	return name
}

// location holds the phrases that describe where an injection happens.
type location struct {
	targets []string
	target  string    // all targets in one phrase
	single  bool      // a single link is affected, not all links of the target
	ends    [2]string // the ends of that link
	links   string    // "the links of n1", "the link between n1 and n2"
	packets string    // "to and from n1", "between n1 and n2"
}

// verb returns the singular or the plural form of a verb, to agree with loc.links.
func (loc location) verb(singular, plural string) string {
	if loc.single {
		return singular
	}
	return plural
}

// Describe describes an injection on the given targets.
func (c Topology) Describe(s Injection, targets []string) string {
	if s.Groups != "" {
		return c.describeSides(s.Groups) + s.limitSuffix()
	}
	kind, _ := c.kind(s.Kind)
	loc := c.location(s, targets)
	if kind.describe == nil {
		return fmt.Sprintf(kind.Words, loc.target)
	}
	return kind.describe(s, loc)
}

func (c Topology) location(s Injection, targets []string) location {
	loc := location{targets: targets, target: c.targetName(strings.Join(targets, ", "))}
	const maxNames = 12
	if len(targets) > maxNames && !s.dividesAll() {
		loc.target = fmt.Sprintf("%s and %d more", strings.Join(targets[:maxNames/2], ", "), len(targets)-maxNames/2)
	}
	if s.otherEnd() == "" {
		loc.links = "the links of " + loc.target
		loc.packets = "to and from " + loc.target
		return loc
	}
	one := c.targetName(targets[0])
	other := c.targetName(targets[1])
	loc.single = true
	loc.ends = [2]string{one, other}
	loc.packets = fmt.Sprintf("between %s and %s", one, other)
	if s.To != "" {
		loc.packets = fmt.Sprintf("from %s to %s", one, other)
	}
	loc.links = "the link " + loc.packets
	return loc
}

// protocolSuffix names the protocol to which an injection is limited.
func (s Injection) protocolSuffix() string {
	if s.Protocol == "" {
		return ""
	}
	return " for " + s.Protocol
}
