package check

import (
	"context"
	"slices"
	"strings"
	"time"

	"tribune/impl/api"
	"tribune/impl/api/definition"
	"tribune/impl/base/system"
)

// inspectTimeout bounds the query for a container's state. It is not part of the check's timeout, which the command may
// have used up.
const inspectTimeout = 10 * time.Second

// containerOf returns the container of a command that definition.InContainer has made.
func containerOf(args []string) (container string, ok bool) {
	prefixLen := len(definition.InContainer("", nil))
	if len(args) < prefixLen {
		return "", false
	}
	container = args[prefixLen-1]
	return container, slices.Equal(args[:prefixLen], definition.InContainer(container, nil))
}

// withoutMark returns a command of definition.InContainer without its "--", which a wrapper or a rule of sudo that was written
// for "docker exec CONTAINER" would refuse. The mark stays if Docker would take the container's name for a flag.
func withoutMark(args []string, container string) []string {
	if strings.HasPrefix(container, "-") {
		return args
	}
	mark := slices.Index(args, "--")
	return slices.Concat(args[:mark], args[mark+1:])
}

// inContainer returns a probe that runs exec, a "docker exec" in a container, and is critical if that container is down.
//
// Docker exits with status 1 for its own errors, as a command does for a warning. Its messages change between versions, so
// only the container's state can tell the two apart.
func inContainer(container string, exec probe) probe {
	return func(ctx context.Context) result {
		res := exec(ctx)
		if res.status == api.HealthWarning && containerIsDown(ctx, container) {
			res.status = api.HealthCritical
		}
		return res
	}
}

// containerIsDown reports whether Docker says that a container is not running, cannot find it, or cannot reach its daemon.
// Without a response in time, it returns false.
func containerIsDown(ctx context.Context, container string) bool {
	ctx, cancel := context.WithTimeout(ctx, inspectTimeout)
	defer cancel()
	state := &tail{limit: defaultOutputMaxSize}
	args := []string{"docker", "container", "inspect", "--format", "{{.State.Status}}", "--", container}
	status, err := system.Run(ctx, system.Command{Args: args, Stdout: state})
	if err != nil {
		return false
	}
	return status != 0 || strings.TrimSpace(state.String()) != "running"
}
