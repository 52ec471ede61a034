package format

import (
	"fmt"
	"slices"

	"tribune/scenarios/workload/steps"
	"tribune/scenarios/workload/stepwise"
)

// maxGenerated limits stepwise.generate, since a run keeps each step and each state of its models.
const maxGenerated = 100_000

// steps validates the steps of a scenario.
func (c *checker) steps() {
	s := c.scenario
	c.between("stepwise.generate", s.Stepwise.Generate, 0, maxGenerated)
	if !s.IsStepwise() {
		if s.Stepwise.Models || s.Stepwise.ACLs || len(s.Stepwise.Kinds) > 0 {
			c.fail("stepwise", "stepwise: there are no steps; list them under steps, or set stepwise.generate")
		}
		return
	}
	var kinds []string
	for _, k := range stepwise.Kinds() {
		if kinds = append(kinds, k.Name); slices.Contains(s.Stepwise.Kinds, k.Name) && !k.Possible(s) {
			c.fail("stepwise.kinds", "stepwise.kinds: %s needs %s", k.Name, k.Needs)
		}
	}
	for _, name := range s.Stepwise.Kinds {
		c.oneOf("stepwise.kinds", name, kinds)
	}
	if c.err == nil { // the topology is valid
		if i, err := steps.Validate(*s); err != nil {
			c.fail(fmt.Sprintf("steps[%d]", i), "step %d: %v", i+1, err)
		}
	}
	for i := range s.Steps {
		c.unambiguousStep(i)
	}
}

// unambiguousStep refuses a step that would do something else than it seems to.
func (c *checker) unambiguousStep(i int) {
	s, path := c.scenario.Steps[i], fmt.Sprintf("steps[%d]", i)
	given := func(key string) bool { return c.lines[path+"."+key] > 0 }
	fail := func(text string) { c.fail(path, "step %d: %s", i+1, text) }
	switch {
	case given("file") && !given("body"):
		fail("file needs a body, which replaces its content; write body: '' to empty it, or remove file to keep it")
	case given("want") && s.Want == "":
		fail("want is empty, so every response would have it; write a part of the response, or remove want")
	case given("token") && s.Token == "":
		fail("token is empty; write token: none to send no token, or remove token to send the default")
	case given("status") && (s.Status < 100 || s.Status > 599):
		fail("status takes an HTTP status from 100 to 599")
	}
	if settings := c.scenario.Stepwise; settings.Generate > 0 && !settings.Models {
		if word := stepwise.Reserved(s); word != "" {
			fail(fmt.Sprintf("%q marks the objects of generated steps; use another word, or set stepwise.models "+
				"if the step is in a generated form", word))
		}
	}
}
