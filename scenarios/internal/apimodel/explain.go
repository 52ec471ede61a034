package apimodel

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// explainAt describes how a response differs from the model's at each version from oldest to newest. Of versions
// with the same difference it names the first.
func (c *checker) explainAt(o *observation, oldest, newest int) string {
	const maxListed = 4
	var reasons, lines []string
	for ver := oldest; ver <= max(newest, oldest); ver++ {
		m := c.mismatch(o, ver)
		if m == nil {
			lines = append(lines, fmt.Sprintf("it matches after index %d, but that contradicts other responses",
				c.versions[ver].index))
			break
		}
		if reason := m.describe(o); !slices.Contains(reasons, reason) {
			reasons = append(reasons, reason)
			lines = append(lines, fmt.Sprintf("after index %d, %s", c.versions[ver].index, reason))
		}
	}
	if n := len(lines); n > maxListed { // the last states are the likeliest
		lines = append([]string{fmt.Sprintf("%d earlier states differ too", n-maxListed)}, lines[n-maxListed:]...)
	}
	if o.caller != (caller{}) {
		in := c.inputsAt(o, max(newest, oldest), c.earliestClock(o.Call))
		lines = append(lines, "in the last of these states "+in.access.String())
	}
	return strings.Join(lines, "; ")
}

// A mismatch is the reason why a response is not that of the model.
type mismatch struct {
	want   response
	reason string // set if the response equals want
}

func (m mismatch) describe(o *observation) string {
	if m.reason != "" {
		return m.reason
	}
	return o.diff(m.want)
}

// diff describes the first difference between the operation's response and r.
func (o *observation) diff(r response) string {
	want := r.text
	if r.bodies != nil {
		want = canonical(r.bodies[0])
	}
	if o.Status != r.status {
		return fmt.Sprintf("the status is %d with %s, want %d with %s", o.Status, show(o.body), r.status, show(want))
	}
	if o.matchesBody(r) {
		return fmt.Sprintf("%s is %t, want %t", filteredHeader, o.filtered, r.filtered)
	}
	gotValue, isJSON := parse([]byte(o.body))
	wantValue, _ := parse([]byte(want))
	if r.bodies == nil || !isJSON {
		return fmt.Sprintf("the body is %s, want %s", show(string(o.Body)), show(want))
	}
	return diffJSON("", gotValue, wantValue)
}

func show(body string) string {
	if body == "" {
		return "no body"
	}
	return "`" + abbreviate(body) + "`"
}

// diffJSON describes the first difference between two JSON values at a path, or returns "".
func diffJSON(path string, got, want any) string {
	gotObject, _ := got.(map[string]any)
	wantObject, _ := want.(map[string]any)
	gotList, _ := got.([]any)
	wantList, _ := want.([]any)
	subject := "the body"
	if path != "" {
		subject = "field " + strings.TrimPrefix(path, ".")
	}
	switch {
	case showJSON(got) == showJSON(want):
		return ""
	case gotObject != nil && wantObject != nil:
		for _, name := range slices.Sorted(slices.Values(slices.AppendSeq(slices.Collect(maps.Keys(gotObject)),
			maps.Keys(wantObject)))) {
			if d := diffJSON(path+"."+name, gotObject[name], wantObject[name]); d != "" {
				return d
			}
		}
	case len(gotList) != len(wantList):
		for _, item := range gotList {
			if len(gotList) > len(wantList) && !containsJSON(wantList, item) {
				return fmt.Sprintf("%s has the unexpected item %s", subject, abbreviate(showJSON(item)))
			}
		}
		for _, item := range wantList {
			if !containsJSON(gotList, item) {
				return fmt.Sprintf("%s lacks the item %s", subject, abbreviate(showJSON(item)))
			}
		}
	case len(gotList) > 0:
		for i := range gotList {
			if d := diffJSON(fmt.Sprintf("%s[%d]", path, i), gotList[i], wantList[i]); d != "" {
				return d
			}
		}
	}
	return fmt.Sprintf("%s is %s, want %s", subject, abbreviate(showJSON(got)), abbreviate(showJSON(want)))
}

func containsJSON(list []any, item any) bool {
	text := showJSON(item)
	return slices.ContainsFunc(list, func(other any) bool { return showJSON(other) == text })
}

// showJSON returns a value of a canonical form, in which a zero or empty field is missing.
func showJSON(v any) string {
	if v == nil {
		return "empty"
	}
	return string(marshal(v))
}
