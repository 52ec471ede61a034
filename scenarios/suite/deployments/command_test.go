package deployments

// For an earlier revision, buildRevision patches the import in this file.

import (
	"context"
	"io"
	"strings"

	"tribune/impl/cli"
)

// tribune runs a command line and returns its exit status. The end of ctx is a SIGTERM.
func tribune(ctx context.Context, output io.Writer, args ...string) int {
	return cli.Run(cli.Env{
		Program: "tribune", Stdin: strings.NewReader(""), Stdout: output, Stderr: output,
		Signals: func(context.Context) (context.Context, func() cli.Signal) {
			return ctx, func() cli.Signal { return cli.Terminate }
		},
	}, args)
}
