package commands

import (
	"context"
	"fmt"
	"os"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/harness/first"
)

// newCommand writes a first test for a user's program.
func newCommand(_ context.Context, args []string) error {
	f := cmdline.Flags("new", "[-o FILE] [DIR]", first.About)
	var o first.Options
	f.StringVar(&o.File, "o", first.File, "name of the test `FILE`")
	f.Var(&o.Layout, "layout", first.LayoutUsage)
	f.Var(&o.Workload, "workload", first.WorkloadUsage)
	rest, err := cmdline.Parse(f, args)
	if err != nil {
		return err
	}
	if len(rest) > 1 {
		return fmt.Errorf("%w: give one directory", cmdline.ErrInput)
	}
	if err := o.Write(append(rest, ".")[0], os.Stdout); err != nil {
		return fmt.Errorf("%w: %w", cmdline.ErrInput, err)
	}
	return nil
}
