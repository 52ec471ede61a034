package commands

import (
	"context"
	"fmt"
	"os"

	"tribune/harness/first"
)

// newCommand writes a first test for a user's program.
func newCommand(_ context.Context, args []string) error {
	f := flags("new", "[-o FILE] [DIR]", first.About)
	var o first.Options
	f.StringVar(&o.File, "o", first.File, "name of the test `FILE`")
	f.Var(&o.Layout, "layout", first.LayoutUsage)
	rest, err := parse(f, args)
	if err != nil {
		return err
	}
	if len(rest) > 1 {
		return fmt.Errorf("%w: give one directory", errInput)
	}
	if err := o.Write(append(rest, ".")[0], os.Stdout); err != nil {
		return fmt.Errorf("%w: %w", errInput, err)
	}
	return nil
}
