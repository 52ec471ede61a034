package page

import (
	"fmt"
	"strings"
	"time"

	"tribune/sim/trace"
)

// eventTables collects the relevant events of a trace.
type eventTables struct {
	lifecycle []trace.Event
	clocks    []trace.Event
	events    []trace.Event // candidates for Data.Events; see builder.wanted
	messages  []trace.Event
}

func (t *eventTables) add(e trace.Event) {
	switch e.Kind {
	case trace.NetDeliver, trace.NetDrop:
		t.messages = append(t.messages, e)
	case trace.Life:
		t.lifecycle = append(t.lifecycle, e)
		t.events = append(t.events, e)
	case trace.Fault:
		if e.Node != "" {
			t.clocks = append(t.clocks, e)
		}
		t.events = append(t.events, e)
	case trace.Log, trace.DiskFail, trace.Check, trace.NetReset, trace.NetShortRead, trace.Op:
		t.events = append(t.events, e)
	}
}

// stateIntervals converts the starts, pauses and exits of processes to intervals.
func (b *builder) stateIntervals() []StateInterval {
	intervals := []StateInterval{}
	last := map[string]int{} // index of each node's last interval
	releases := map[string]string{}
	end := b.run.Facts.Virtual
	for _, e := range b.tables.lifecycle {
		if release, ok := strings.CutPrefix(e.Text, "release "); ok {
			releases[e.Node] = release
		}
		state := StateAfter(e.Text)
		i, known := last[e.Node]
		if state == "" || known && intervals[i].State == state && state == "down" {
			continue
		}
		if known {
			intervals[i].Until = int64(e.At)
		}
		last[e.Node] = len(intervals)
		intervals = append(intervals, StateInterval{
			Node: b.node(e.Node), From: int64(e.At), Until: end, State: state, Why: e.Text, Release: releases[e.Node],
		})
	}
	kept := intervals[:0]
	for _, iv := range intervals {
		if iv.Until > iv.From {
			kept = append(kept, iv)
		}
	}
	return kept
}

// StateAfter returns a node's state after an event of its process: up, paused or down; "" for no
// change.
func StateAfter(text string) string {
	word, _, _ := strings.Cut(text, " ")
	switch strings.TrimSuffix(word, ":") {
	case "start", "resume":
		return "up"
	case "pause":
		return "paused"
	case "kill", "power", "exit", "panic":
		return "down"
	}
	return ""
}

// clocks returns the initial states and the changes of the nodes' clocks.
func (b *builder) clocks() []Clock {
	clocks := []Clock{}
	last := map[string]Clock{}
	add := func(node string, c Clock) {
		if c.Node = b.node(node); c.Node >= 0 {
			last[node] = c
			clocks = append(clocks, c)
		}
	}
	for _, s := range b.run.Clocks {
		add(s.Node, Clock{Offset: int64(s.Offset), Rate: s.Rate})
	}
	for _, e := range b.tables.clocks {
		c, ok := last[e.Node]
		if !ok {
			c = Clock{Rate: 1}
		}
		c.Offset += int64(float64(int64(e.At)-c.At) * (c.Rate - 1))
		c.At = int64(e.At)
		var num, den int64
		text := strings.Replace(e.Text, "clock goes", "clock rate", 1) // the wording in traces of 0.1.0
		if jump, found := strings.CutPrefix(e.Text, "clock jumps by "); found {
			delta, err := time.ParseDuration(jump)
			if err != nil {
				continue
			}
			c.Offset += int64(delta)
		} else if _, err := fmt.Sscanf(text, "clock rate %d/%d", &num, &den); err == nil && den > 0 {
			c.Rate = float64(num) / float64(den)
		} else {
			continue
		}
		add(e.Node, c)
	}
	return clocks
}

// level returns the severity of an event, from 0 (debug) to 3 (error).
func level(e trace.Event) int {
	switch e.Kind {
	case trace.DiskFail, trace.Check:
		return 3
	case trace.Log:
		for i, name := range []string{"DEBUG", "INFO", "WARN", "ERROR"} {
			if strings.HasPrefix(e.Text, name) {
				return i
			}
		}
	case trace.Op:
		return 0
	}
	return 1
}

// describe returns the text of an event. The level of a log line has its own column.
func describe(e trace.Event) string {
	text := e.Text
	if e.Kind == trace.Log {
		for _, name := range []string{"DEBUG ", "INFO ", "WARN ", "ERROR "} {
			text = strings.TrimPrefix(text, name)
		}
	}
	if e.Peer != "" {
		text = strings.TrimSpace(e.Peer + " " + text)
	}
	return text
}

// wanted reports whether an event belongs in Data.Events. Injected faults and clock changes do not, since the
// page has separate tables for them. An operation does only if its node has the role "other".
func (b *builder) wanted(e trace.Event, injected map[string]bool) bool {
	switch e.Kind {
	case trace.Op:
		return b.run.Role(e.Node) == "other"
	case trace.Fault:
		return e.Node == "" && !strings.HasPrefix(e.Text, "over: ") && !injected[e.Text]
	}
	return true
}
