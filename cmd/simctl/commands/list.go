package commands

import (
	"context"
	"fmt"
	"strings"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/scenarios/plan/draw"
	"tribune/scenarios/plan/explain"
	"tribune/scenarios/spec"
)

func (c *Console) list(_ context.Context, args []string) error {
	f := cmdline.Flags("list", "[options] [DIR...]", "Lists the scenarios that can be run by name, each in one sentence: those in\n"+
		"./scenarios and those that come with simctl. With DIR: the scenario files there,\n"+
		"and in DIR/builtin/*/.")
	topics := topicVar(f)
	dirs, err := cmdline.Parse(f, args)
	if err != nil {
		return err
	}
	var files []string
	if len(dirs) == 0 {
		files = cmdline.NamedScenarios()
	}
	for _, dir := range dirs {
		found, err := cmdline.ScenarioFiles(dir)
		if err != nil || len(found) == 0 {
			return fmt.Errorf("%w: no scenario files (*%s) in %s", cmdline.ErrInput, cmdline.ScenarioExt, dir)
		}
		files = append(files, found...)
	}
	if files, err = selectTopics(files, *topics); err != nil {
		return err
	}
	all, err := cmdline.Load(files, 0)
	if err != nil {
		return err
	}
	width := 36
	for _, file := range files {
		width = max(width, len(file))
	}
	for i, s := range all {
		if _, err := fmt.Fprintf(c.Out, "%-*s %s\n", width, files[i], firstSentence(s.About)); err != nil {
			return err
		}
	}
	if len(dirs)+len(*topics) == 0 { // not on standard output, which has a line for each scenario
		c.printError("\nlist and run select with -topic: %s", strings.Join(spec.Topics(), ", "))
		c.printError("begin with: %s", strings.Join(firstScenarios(), ", "))
	}
	return nil
}

// firstScenarios returns the built-in scenarios that a newcomer should try first, as in scenarios/README.md.
func firstScenarios() []string {
	return []string{"partition", "canary", "interrupted-votes", "steps", "storm"}
}

func (c *Console) triggers(_ context.Context, args []string) error {
	f := cmdline.Flags("triggers", "", "Lists the triggers that a fault of a scenario file can wait for with `on`.\n"+
		"*: the fault needs the key `file` (a file name pattern) or `line` (a regexp).\n"+
		">: the fault's target may be `peer`, the node at the other end.")
	rest, err := cmdline.Parse(f, args)
	if err != nil {
		return err
	}
	if len(rest) > 0 {
		return fmt.Errorf("%w: this command takes no arguments", cmdline.ErrInput)
	}
	for _, t := range spec.Triggers() {
		mark := " "
		switch {
		case strings.HasSuffix(t.Takes, "!"):
			mark = "*"
		case t.HasPeer():
			mark = ">"
		}
		subject := "a node "
		if t.World {
			subject = ""
		}
		if _, err := fmt.Fprintf(c.Out, "%-22s %s %s%s\n", t.Name, mark, subject, t.About); err != nil {
			return err
		}
	}
	return nil
}

func firstSentence(text string) string {
	text = strings.Join(strings.Fields(text), " ")
	if i := strings.Index(text, ". "); i >= 0 {
		return text[:i+1]
	}
	return text
}

func (c *Console) explain(_ context.Context, args []string) error {
	f := cmdline.Flags("explain", "[options] FILE", "Prints the plan of a run in words, without running it.")
	seed := f.Uint64("seed", 0, "`N`: the seed from which the plan is generated (default: the file's, or 1)")
	var o runOptions
	durationVar(f, &o.duration)
	cmdline.SetVar(f, &o.settings, cmdline.SetUsage)
	focusVar(f, &o.focus)
	cmdline.FromVar(f, &o.from)
	scheduleVar(f, &o)
	files, err := cmdline.Parse(f, args)
	if err != nil {
		return err
	}
	all, err := o.load(files)
	if err != nil {
		return err
	}
	if len(all) == 0 {
		return fmt.Errorf("%w: give a scenario file", cmdline.ErrInput)
	}
	for _, s := range all {
		if _, err := fmt.Fprintln(c.Out, explain.Plan(draw.Plan(*s, cmdline.SeedOf(*s, *seed)))); err != nil {
			return err
		}
	}
	return nil
}
