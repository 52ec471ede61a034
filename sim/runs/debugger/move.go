package debugger

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"

	"tribune/sim/trace"
)

// move goes to a position and prints it.
func (s *Session) move(p position) {
	s.pos = p
	s.Printf("%s\n", s.formatEvent(p.event))
	if p.after > 0 {
		s.Printf("  %v later\n", p.after)
	}
}

// find returns the index of the first event from i on, in steps of stride, that matches a predicate,
// or -1.
func (s *Session) find(i, stride int, p trace.Predicate) int {
	for ; i >= 0 && i < len(s.run.Events); i += stride {
		if p(uint64(i), s.run.Events[i]) {
			return i
		}
	}
	return -1
}

// activeFilter returns the filter, or a predicate that matches all events if none is set.
func (s *Session) activeFilter() trace.Predicate {
	if s.filter != nil {
		return s.filter
	}
	return func(uint64, trace.Event) bool { return true }
}

// gotoCommand goes to a time, an event, the start or the end.
func gotoCommand(_ context.Context, s *Session, arg string) error {
	last := len(s.run.Events) - 1
	switch {
	case arg == "start":
		s.move(position{})
		return nil
	case arg == "end":
		s.move(position{event: last})
		return nil
	case strings.HasPrefix(arg, "#"):
		n, err := strconv.Atoi(arg[1:])
		if err != nil || n < 0 || n > last {
			return fmt.Errorf("there is no event %s; the run has #0 to #%d", arg, last)
		}
		s.move(position{event: n})
		return nil
	}
	d, err := time.ParseDuration(strings.TrimPrefix(arg, "+"))
	if err != nil {
		return fmt.Errorf("%q is neither a time such as 12.5s nor an event such as #12345", arg)
	}
	if arg[0] == '+' || arg[0] == '-' {
		d += s.now()
	}
	if end := s.run.Events[last].At; d > end {
		s.Printf("the run ends at %v\n", end)
		d = end
	}
	s.move(s.positionAt(d))
	return nil
}

// Count parses a positive integer argument. It returns def if arg is empty.
func Count(arg string, def int) (int, error) {
	if arg == "" {
		return def, nil
	}
	n, err := strconv.Atoi(arg)
	if err != nil || n < 1 {
		return 0, fmt.Errorf("%q is not a positive integer", arg)
	}
	return n, nil
}

func stepCommand(_ context.Context, s *Session, arg string) error {
	n, err := Count(arg, 1)
	if err != nil {
		return err
	}
	to := s.pos.event
	for range n {
		next := s.find(to+1, 1, s.activeFilter())
		if next < 0 {
			s.Printf("no later event to show\n")
			break
		}
		to = next
	}
	s.move(position{event: to})
	return nil
}

func backCommand(_ context.Context, s *Session, arg string) error {
	n, err := Count(arg, 1)
	if err != nil {
		return err
	}
	to := s.pos.event
	if s.pos.after > 0 {
		to++ // between two events: the first step back is to the one before
	}
	for range n {
		prev := s.find(to-1, -1, s.activeFilter())
		if prev < 0 {
			s.Printf("no earlier event to show\n")
			to = min(to, s.pos.event)
			break
		}
		to = prev
	}
	s.move(position{event: to})
	return nil
}

// seek goes to the next event that matches a predicate, or back to the previous one.
func (s *Session) seek(p trace.Predicate, back bool) error {
	from := s.pos.event + 1
	stride := 1
	direction := "after"
	if back {
		from = s.pos.event - 1
		stride = -1
		direction = "before"
		if s.pos.after > 0 {
			from++
		}
	}
	i := s.find(from, stride, p)
	if i < 0 {
		return fmt.Errorf("there is no such event %s #%d", direction, s.pos.event)
	}
	s.move(position{event: i})
	return nil
}

func untilCommand(_ context.Context, s *Session, arg string) error {
	rest, back := strings.CutPrefix(arg, "-back ")
	p, err := trace.ParsePredicate(rest)
	if err != nil {
		return err
	}
	if err := s.seek(p, back); err != nil {
		return fmt.Errorf("%w%s", err, s.unknownNodeHint(rest))
	}
	return nil
}

// unknownNodeHint returns a hint if a predicate names a node that the run does not have.
func (s *Session) unknownNodeHint(predicate string) string {
	for _, m := range regexp.MustCompile(`\bnode\s*=\s*"?([^\s"()]+)`).FindAllStringSubmatch(predicate, -1) {
		if name := m[1]; name != "-" && !slices.Contains(s.nodes, name) {
			return fmt.Sprintf("; there is no node %s, there are %s", name, strings.Join(s.nodes, " "))
		}
	}
	return ""
}

// Until goes to the first event of the run that matches a predicate. It returns an error if there is none,
// or if the predicate is invalid.
func (s *Session) Until(predicate string) error {
	p, err := trace.ParsePredicate(predicate)
	if err != nil {
		return err
	}
	i := s.find(0, 1, p)
	if i < 0 {
		return fmt.Errorf("there is no such event: %s%s", predicate, s.unknownNodeHint(predicate))
	}
	s.move(position{event: i})
	return nil
}

func nextCommand(_ context.Context, s *Session, arg string) error { return s.seekNamed(arg, false) }
func prevCommand(_ context.Context, s *Session, arg string) error { return s.seekNamed(arg, true) }

// anyTrigger is the argument of next and prev that stands for any trigger.
const anyTrigger = "trigger"

// seekNamed goes to the next or the previous event or hit of what arg names: a node, a trigger or a kind of event.
func (s *Session) seekNamed(arg string, back bool) error {
	if slices.Contains(s.nodes, arg) {
		return s.seek(func(_ uint64, e trace.Event) bool { return e.Node == arg || e.Peer == arg }, back)
	}
	if slices.Contains(s.triggers, arg) {
		return s.seekHit(arg, back)
	}
	if arg == anyTrigger {
		return s.seekHit("", back)
	}
	k, err := trace.ParseKind(arg)
	if err != nil {
		return fmt.Errorf("%w; or a node: %s; or trigger; or a name that simctl triggers lists", err,
			strings.Join(s.nodes, ", "))
	}
	return s.seek(func(_ uint64, e trace.Event) bool { return e.Kind == k }, back)
}

// seekHit goes to the next or the previous hit of a trigger, or of any trigger if name is empty.
func (s *Session) seekHit(name string, back bool) error {
	hits := s.run.Passages
	if len(hits) == 0 {
		return errors.New("no trigger hit is recorded for this run; " +
			"simctl debug records hits for a scenario file, but not for a report")
	}
	found := -1
	for i, hit := range hits {
		if name != "" && hit.Point != name {
			continue
		}
		if back && hit.At < s.now() {
			found = i
		}
		if !back && hit.At > s.now() {
			found = i
			break
		}
	}
	if found < 0 {
		return fmt.Errorf("no such hit is recorded %s %v", map[bool]string{true: "before", false: "after"}[back], s.now())
	}
	s.Printf("%s hits the trigger %s\n", hits[found].Node, hits[found].Point)
	s.move(s.positionAt(hits[found].At))
	return nil
}

// positionAt returns the position at a time.
func (s *Session) positionAt(d time.Duration) position {
	next := sort.Search(len(s.run.Events), func(i int) bool { return s.run.Events[i].At > d })
	if next == 0 {
		return position{}
	}
	return position{next - 1, d - s.run.Events[next-1].At}
}
