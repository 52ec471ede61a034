package commands

import (
	"context"
	"fmt"
	"runtime"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/impl/agent"
	"tribune/sim/launch"
)

func (c *Console) version(_ context.Context, args []string) error {
	f := cmdline.Flags("version", "", "Prints the release, and the identity of this build: a seed repeats a run only\n"+
		"with the same build.")
	rest, err := cmdline.Parse(f, args)
	if err != nil {
		return err
	}
	if len(rest) > 0 {
		return fmt.Errorf("%w: this command takes no arguments", cmdline.ErrInput)
	}
	build, err := launch.Identity("")
	if err != nil {
		return err
	}
	c.printf("simctl %s\nbuild %s, %s %s/%s\n", agent.Version, build, runtime.Version(), runtime.GOOS, runtime.GOARCH)
	return nil
}
