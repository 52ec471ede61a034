package commands

import (
	"context"
	"fmt"
	"strings"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/scenarios/spec"
)

func (c *Console) kinds(_ context.Context, args []string) error {
	f := cmdline.Flags("kinds", "", "Lists the kinds of faults that a scenario file can have, with the keys that each\n"+
		"takes besides those common to all kinds. Keys in brackets are optional.\n"+
		"A partition with groups, or of a single link, needs no shape.")
	rest, err := cmdline.Parse(f, args)
	if err != nil {
		return err
	}
	if len(rest) > 0 {
		return fmt.Errorf("%w: this command takes no arguments", cmdline.ErrInput)
	}
	width := 0
	for _, k := range spec.Kinds() {
		width = max(width, len(k.Name))
	}
	for _, k := range spec.Kinds() {
		var keys []string
		for _, key := range k.Takes {
			name, required := strings.CutSuffix(key, "!")
			if !required {
				name = "[" + name + "]"
			}
			keys = append(keys, name)
		}
		line := strings.TrimSpace(fmt.Sprintf("%-*s %s", width, k.Name, strings.Join(keys, " ")))
		if _, err := fmt.Fprintln(c.Out, line); err != nil {
			return err
		}
	}
	// The list stays alone on the standard output, for scripts.
	_, err = fmt.Fprintln(c.Err, "\nThe section \"Faults\" of docs/reference/scenario-keys.md says what each kind does.")
	return err
}
