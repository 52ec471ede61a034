// Package commands implements the commands of simctl, mostly one per file.
package commands

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/cmd/simctl/internal/mutantcmd"
	"tribune/cmd/simctl/internal/mutate"
	"tribune/evaluate"
	"tribune/internal/text"
	"tribune/scenarios/runner"
	"tribune/sim/launch"
)

// Exit statuses.
const (
	exitOK          = 0   // the command succeeded, and no check failed
	exitFailed      = 1   // a check failed, or another error occurred
	exitInput       = 2   // bad input, cmdline.EnsureRuntime failed, or simctl-campaign could not be found or built
	exitInterrupted = 130 // interrupted, as in shells
)

// Console is the input and output of a command.
type Console struct {
	In       io.Reader
	Out, Err io.Writer
}

func (c *Console) printf(format string, args ...any) { _, _ = fmt.Fprintf(c.Out, format, args...) }
func (c *Console) println(args ...any)               { _, _ = fmt.Fprintln(c.Out, args...) }
func (c *Console) print(args ...any)                 { _, _ = fmt.Fprint(c.Out, args...) }

// command is an entry of the table of commands.
type command struct {
	name, description string
	run               func(c *Console, ctx context.Context, args []string) error
}

// A task is a group of commands in the help.
type task struct {
	title    string
	commands []command
}

func tasks() []task {
	return []task{
		{"Run scenarios", []command{
			{"run", "run scenarios and check the clients' histories", (*Console).run},
			{"compare", "compare the measures of variants of a scenario, single failures or releases", (*Console).compare},
			{"list", "list the scenarios, or those of a topic or directory", (*Console).list},
			{"explain", "describe the run of a scenario in words", (*Console).explain},
			{"kinds", "list the kinds of faults, with their keys", (*Console).kinds},
			{"triggers", "list the triggers of faults", (*Console).triggers},
		}},
		{"Test your own code", []command{
			{"test", "run any Go package's own tests in virtual time, under seeds", (*Console).test},
			{"new", "write a first test for a program of your own", withoutConsole(newCommand)},
		}},
		{"Search for failures", []command{
			{"explore", "search for runs that fail, guided by the states reached", (*Console).explore},
			{"campaign", "run a resumable search that other machines can join", (*Console).runCampaign},
		}},
		{"Understand a failure", []command{
			{"shrink", "shrink a failing scenario while it still fails", (*Console).shrink},
			{"debug", "step through a run, back and forth, and inspect its world", (*Console).debug},
			{"trace", "print the trace of a reported run, or parts of it", (*Console).trace},
			{"replay", "replay a reported run and name the first event that differs", (*Console).replay},
		}},
		{"Measure the protocols and the simulator", []command{
			{"evaluate", "measure what papers claim about gossip, coordinates and elections", withoutConsole(runEvaluate)},
			{"mutants", "build agents with deliberate bugs and check that scenarios catch them", (*Console).mutants},
			{"prove", "test that runs are deterministic: the same seeds under perturbations", (*Console).prove},
		}},
		{"Manage builds", []command{
			{"build", "build simctl itself with the deterministic runtime", (*Console).build},
			{"clean", "empty the cache of builds", (*Console).clean},
			{"version", "print the release and the build", (*Console).version},
		}},
	}
}

func commands() (all []command) {
	for _, t := range tasks() {
		all = append(all, t.commands...)
	}
	return all
}

func (c *Console) mutants(ctx context.Context, args []string) error {
	return mutantcmd.Run(ctx, c.Out, c.Err, args)
}

// withoutConsole adapts a command that writes directly to standard output.
func withoutConsole(run func(context.Context, []string) error) func(*Console, context.Context, []string) error {
	return func(_ *Console, ctx context.Context, args []string) error { return run(ctx, args) }
}

// Children returns the entry points of the child processes that the commands start, for launch.ChildMain.
func Children() map[string]launch.Main {
	children := runner.Children()
	maps.Copy(children, evaluate.Children())
	return children
}

// Run runs the command named by the arguments until it ends or a signal interrupts it, and returns the exit
// status. A command may replace this process with simctl-campaign, or with a build that has the
// deterministic runtime.
func Run(c Console, args []string) (status int) {
	mutate.UnsetEnv()
	if len(args) >= 2 && args[0] == "help" {
		args = append(slices.Clone(args[1:]), "-h")
	}
	if len(args) == 0 || slices.Contains([]string{"-h", "-help", "--help", "help"}, args[0]) {
		c.usage()
		return exitOK
	}
	if args[0] == "-version" || args[0] == "--version" {
		args = []string{"version"}
	}
	all := commands()
	i := slices.IndexFunc(all, func(cmd command) bool { return cmd.name == args[0] })
	if i < 0 {
		var known []string
		for _, cmd := range all {
			known = append(known, cmd.name)
		}
		c.printError("simctl: there is no command %q%s; simctl -h lists them", args[0], text.DidYouMean(args[0], known))
		return exitInput
	}
	ctx, stop := interruptible()
	defer stop()
	return c.status(ctx, args[0], all[i].run(&c, ctx, args[1:]))
}

func (c *Console) printError(format string, args ...any) {
	_, _ = fmt.Fprintf(c.Err, format+"\n", args...)
}

// status returns the exit status for the result of a command. It prints the help text or the error, except cmdline.ErrFailed.
func (c *Console) status(ctx context.Context, name string, err error) int {
	var helpText cmdline.Help
	switch {
	case errors.As(err, &helpText):
		c.print(string(helpText))
		return exitOK
	case err == nil:
		return exitOK
	case errors.Is(err, cmdline.ErrFailed):
		return exitFailed
	}
	for _, e := range unjoin(err) {
		if ctx.Err() == nil || !errors.Is(e, ctx.Err()) { // the interruption itself is reported below
			c.printError("simctl %s: %s", name, strings.TrimPrefix(e.Error(), cmdline.ErrInput.Error()+": "))
		}
	}
	switch {
	case ctx.Err() != nil:
		c.printError("interrupted")
		return exitInterrupted
	case errors.Is(err, cmdline.ErrInput):
		return exitInput
	}
	return exitFailed
}

// interruptible returns a context that is canceled by SIGINT, SIGTERM or SIGHUP, except for signals that nohup or a
// shell has set to be ignored.
func interruptible() (context.Context, context.CancelFunc) {
	signals := []os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGHUP}
	signals = slices.DeleteFunc(signals, signal.Ignored)
	if len(signals) == 0 { // NotifyContext would treat an empty list as all signals
		return context.WithCancel(context.Background())
	}
	return signal.NotifyContext(context.Background(), signals...)
}

// unjoin flattens the errors joined by errors.Join. Any other error is returned as the only element.
func unjoin(err error) []error {
	multiErr, ok := err.(interface{ Unwrap() []error })
	// fmt.Errorf with several %w also wraps a list of errors, but adds text that flattening would lose.
	if !ok || err.Error() != errors.Join(multiErr.Unwrap()...).Error() {
		return []error{err}
	}
	var all []error
	for _, e := range multiErr.Unwrap() {
		all = append(all, unjoin(e)...)
	}
	return all
}

func (c *Console) usage() {
	c.print(`simctl runs real Tribune agents in a simulated world (network, disks, clocks,
crashes), injects faults, and checks their clients' histories.

Usage: simctl COMMAND [options] [arguments]
`)
	for _, t := range tasks() {
		c.printf("\n%s:\n", t.title)
		for _, cmd := range t.commands {
			c.printf("  %-9s %s\n", cmd.name, cmd.description)
		}
	}
	c.print(`
simctl help COMMAND explains a command. Exit status: 0 all as expected,
1 a check failed or another error occurred, 2 bad input or simctl could not
switch to the deterministic runtime, or find or build simctl-campaign,
130 interrupted (but 1 if explore or campaign has found a failure by then).
`)
}
