package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"

	"tribune/impl/cli"
	"tribune/impl/host"
	"tribune/sim"
	"tribune/sim/trace"
)

// shellNetwork is the number of the subnet for the operator's machines.
const shellNetwork = 3

// A command is a command line of tribune.
type command struct {
	words []string // such as "snapshot", "save"
	args  []string // its flags and arguments

	// file is the content of commandFile before the command, and after it.
	file []byte
}

// commandFile is the name of the file that a command may read or write.
const commandFile = "/tmp/file"

func newCommand(name string, args ...string) *command {
	return &command{words: strings.Fields(name), args: args}
}

// runAt runs a command against an agent, from a machine of the operator. Like other clients, that machine reaches an
// agent that a partition has cut off.
func (c *Cluster) runAt(ctx context.Context, agent string, cmd *command) (output string, err error) {
	cmd.args = append([]string{"-http-addr", agent + ":8500"}, cmd.args...)
	i := slices.IndexFunc(c.shells, func(n *sim.Node) bool { return !n.Running() })
	if i < 0 {
		i = len(c.shells)
		c.shells = append(c.shells, c.World.AddNode(sim.NodeConfig{
			Name: fmt.Sprint("shell", i+1), Addrs: Address(shellNetwork, i+1),
		}))
	}
	return c.runOn(ctx, c.shells[i], cmd)
}

// runOn runs a command as the process of a node, and returns its standard output. If ctx ends first, it kills the command.
func (c *Cluster) runOn(ctx context.Context, node *sim.Node, cmd *command) (output string, err error) {
	args := slices.Concat(cmd.words, cmd.args)
	c.World.Recordf(trace.Op, node.Name(), "", "tribune %s", strings.Join(args, " "))
	var stdout, stderr strings.Builder
	env := cli.Env{Program: "tribune", Stdout: &stdout, Stderr: &stderr, Signals: noSignals}
	succeeded := false
	node.Start(func(context.Context, host.Host, *slog.Logger) error {
		if cmd.file != nil {
			if err := os.WriteFile(commandFile, cmd.file, 0o600); err != nil {
				return err
			}
		}
		succeeded = cli.Run(env, args) == 0
		if succeeded && slices.Contains(cmd.args, commandFile) {
			cmd.file = node.Disk().Content(commandFile)
		}
		return nil
	})
	process := node.Starts()
	stop := context.AfterFunc(ctx, func() {
		if node.Starts() == process { // the node may already run the next command
			node.Kill()
		}
	})
	node.Wait()
	stop()
	c.checkPanic(node.Name(), node.Err())
	switch {
	case succeeded:
		return stdout.String(), nil
	case stderr.Len() > 0:
		return "", errors.New(strings.TrimSpace(stderr.String()))
	}
	return "", errors.New("the command was interrupted")
}

// noSignals is the cli.Env.Signals of a command that gets none.
func noSignals(ctx context.Context) (context.Context, func() cli.Signal) {
	return ctx, func() cli.Signal { return cli.None }
}
