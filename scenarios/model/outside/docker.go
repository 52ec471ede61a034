package outside

import (
	"context"
	"io"
	"slices"

	"tribune/impl/host"
)

// runningContainer is the only container that exists.
const runningContainer = "outside"

// docker simulates "docker exec CONTAINER COMMAND", and "docker container inspect ... CONTAINER" with a format that prints
// the container's state. As the real program does, it exits with status 1 for any error of its own.
func (s *Services) docker(ctx context.Context, c host.Command, args []string) (status int, err error) {
	const failed = 1
	if len(args) > 1 && args[1] == "--" {
		args = slices.Concat(args[:1], args[2:])
	}
	switch {
	case len(args) < 3:
	case args[0] == "exec" && args[1] == runningContainer:
		c.Args = args[2:]
		return s.Command(ctx, c)
	case args[0] == "container" && args[1] == "inspect" && args[len(args)-1] == runningContainer:
		_, err := io.WriteString(c.Stdout, "running\n")
		return 0, err
	}
	return failed, nil
}
