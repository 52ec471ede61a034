package commands

import (
	"context"
	"fmt"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/internal/progress"
	"tribune/sim/launch"
)

func (c *Console) build(_ context.Context, args []string) error {
	f := cmdline.Flags("build", "[-o FILE]", "Builds simctl itself with the deterministic runtime, ahead of time.")
	output := f.String("o", "simctl", "`FILE` to write; its directory is created if needed")
	if rest, err := cmdline.Parse(f, args); err != nil {
		return err
	} else if len(rest) > 0 {
		return fmt.Errorf("%w: unexpected argument %q", cmdline.ErrInput, rest[0])
	}
	line := progress.New(c.Err)
	_, err := launch.Build(launch.Options{Package: "tribune/cmd/simctl", Output: *output, Progress: line})
	if err != nil {
		return err
	}
	line.Clear()
	c.printf("wrote %s\n", *output)
	return nil
}

func (c *Console) clean(ctx context.Context, args []string) error {
	f := cmdline.Flags("clean", "", "Removes the programs and patched sources that simctl and package harness have cached.\n"+
		"A search or test that is running may fail. Go's own cache stays: see go help clean.")
	if rest, err := cmdline.Parse(f, args); err != nil {
		return err
	} else if len(rest) > 0 {
		return fmt.Errorf("%w: unexpected argument %q", cmdline.ErrInput, rest[0])
	}
	return launch.Clean(ctx, c.Out)
}
