package stepwise

import (
	"cmp"
	"fmt"
	"net/http"
	"regexp"
	"strings"

	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/scenarios/workload/steps"
)

// A record is a step that was taken.
type record struct {
	written, expanded spec.Step
	agent             string
	skipped           bool           // one of its variables had no value
	response          steps.Response // to a write
}

// refused reports whether the step was a valid write whose condition or permission did not hold.
func (rec record) refused() bool {
	return rec.written.Cut == "" && (rec.response.Status == http.StatusConflict || rec.response.Status == http.StatusForbidden ||
		strings.TrimSpace(string(rec.response.Body)) == "false")
}

// Report returns the result of the run.
func (r *Run) Report(failed bool) *verdict.Stepped {
	const maxLines = 100
	result := &verdict.Stepped{Steps: r.transcript(failed), Requests: r.Requests}
	for _, rec := range r.records[max(r.Taken()-maxLines, 0):] {
		if rec.skipped {
			result.Shell = append(result.Shell, "# not taken: "+steps.Describe(rec.expanded))
			continue
		}
		s := rec.expanded
		if s.HTTP+s.DNS != "" {
			s.At = rec.agent
		}
		result.Shell = append(result.Shell, steps.Shell(s, r.ManagementSecret()))
	}
	return result
}

var (
	// chosen matches a value that the cluster may have chosen, with the text before an index.
	chosen    = regexp.MustCompile(`(cas=|Index":)\d+|[[:xdigit:]]{8}-[-[:xdigit:]]{27}`)
	zeroField = regexp.MustCompile(`"[A-Z]\w*":(null|""|0|false)(,|(\}))`)
)

// transcript returns the steps so far. After a failure, the generated ones refer to earlier responses in place of IDs
// and indexes, so that they keep their meaning when others are removed.
func (r *Run) transcript(failed bool) (all []spec.Step) {
	references := map[string]string{} // by value
	for i, rec := range r.records {
		s := rec.written
		if i >= len(r.Plan.Scenario.Steps) && failed {
			s = withoutZeros(s)
			for _, text := range steps.Texts(&s) {
				*text = chosen.ReplaceAllStringFunc(*text, func(match string) string {
					at := strings.LastIndexAny(match, "=:") + 1
					return match[:at] + cmp.Or(references[match[at:]], match[at:])
				})
			}
			if rec.response.Index > 0 {
				s.Save = fmt.Sprint("r", i+1)
				rec.addReferences(references, s.Save)
			}
		}
		s.Body = steps.Escape(s.Body)
		all = append(all, s)
	}
	return all
}

// addReferences adds the values that the cluster has chosen for a write, whose response is saved under a name.
func (rec record) addReferences(references map[string]string, name string) {
	references[fmt.Sprint(rec.response.Index)] = "{{" + name + ".index}}"
	for _, field := range []string{".ID", ".AccessorID", ".SecretID"} {
		id, found := rec.response.Field(field)
		if found && references[id] == "" && !strings.Contains(id, "-0000-4000-8000-") { // as in the IDs that clients choose
			references[id], references[strings.ToUpper(id)] = "{{"+name+field+"}}", "{{"+name+field+"|upper}}"
		}
	}
}

// withoutZeros removes from a generated request to the servers the fields that have no effect. The result is a
// proposal for shrinking, which runs it before it is shown.
func withoutZeros(s spec.Step) spec.Step {
	if s.HTTP != "" && !steps.LineOf(s).Under("/v1/agent/", "/v1/kv/") {
		s.Body = strings.ReplaceAll(zeroField.ReplaceAllString(s.Body, "$3"), ",}", "}")
	}
	return s
}
