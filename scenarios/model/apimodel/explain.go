package apimodel

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tribune/scenarios/model/jsondiff"
	"tribune/scenarios/model/mismatch"
)

// explainAt describes how a response differs from the model's at each version from oldest to newest. Of versions
// with the same difference it names the first.
func (c *checker) explainAt(o *observation, oldest, newest int) string {
	const maxListed = 2
	var reasons, lines []string
	for ver := oldest; ver <= max(newest, oldest); ver++ {
		m := c.mismatch(o, ver)
		if m == nil {
			lines = append(lines, fmt.Sprintf("it matches after index %d, but that contradicts other responses",
				c.versions[ver].index))
			break
		}
		if reason := m.explain(o).Error(); !slices.Contains(reasons, reason) {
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

// A deviation is the reason why a response is not that of the model.
type deviation struct {
	want   response
	reason error // set if the response equals want
}

func (m deviation) explain(o *observation) error {
	if m.reason != nil {
		return m.reason
	}
	return o.diff(m.want)
}

// diff returns the first difference between the operation's response and r.
func (o *observation) diff(r response) error {
	want := r.text
	if r.bodies != nil {
		want = canonical(r.bodies[0])
	}
	if o.Status != r.status {
		return mismatch.Got("the status is %d with %s", o.Status, show(o.body)).Want("%d with %s", r.status, show(want))
	}
	if o.matchesBody(r) {
		return cmp.Or(checkDistances(o.Body, r.distances), mismatch.Got("%s is %t", filteredHeader, o.filtered).Want("%t", r.filtered))
	}
	gotValue, isJSON := jsondiff.Parse([]byte(o.body))
	wantValue, _ := jsondiff.Parse([]byte(want))
	if err := jsondiff.Compare(gotValue, wantValue); err != nil && r.bodies != nil && isJSON {
		return err
	}
	return mismatch.Got("the body is %s", show(string(o.Body))).Want("%s", show(want))
}

func show(body string) string {
	if body == "" {
		return "no body"
	}
	return "`" + jsondiff.Abbreviate(body) + "`"
}
