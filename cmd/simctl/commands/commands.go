// Package commands implements the commands of simctl, mostly one per file. input.go and files.go find scenarios and
// check the options that several commands share.
package commands

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"tribune/evaluate"
	"tribune/impl/text"
	"tribune/scenarios/runner"
	"tribune/sim/launch"
)

// Exit statuses.
const (
	exitOK          = 0   // the command succeeded, and no check failed
	exitFailed      = 1   // a check failed, or another error occurred
	exitInput       = 2   // bad input, ensureRuntime failed, or simctl-campaign could not be found or built
	exitInterrupted = 130 // interrupted, as in shells
)

// errInput marks an error whose exit status is exitInput, usually one in the user's input.
var errInput = errors.New("bad input")

// errFailed means that a command failed and has already printed why.
var errFailed = errors.New("a check failed")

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
	name, usage, description string
	run                      func(c *Console, ctx context.Context, args []string) error
}

func commands() []command {
	return []command{
		{"run", "[options] FILE...", "run scenarios and check the clients' histories", (*Console).run},
		{"list", "[DIR...]", "list the scenarios, or those in a directory", (*Console).list},
		{"explain", "[options] FILE", "describe the run of a scenario in words", (*Console).explain},
		{"kinds", "", "list the kinds of faults, with their keys", (*Console).kinds},
		{"triggers", "", "list the triggers of faults", (*Console).triggers},
		{"replay", "[options] REPORT", "replay a reported run and name the first event that differs",
			(*Console).replay},
		{"trace", "[options] FILE", "print the trace of a reported run, or parts of it", (*Console).trace},
		{"debug", "[options] FILE|REPORT", "step through a run, back and forth, and inspect its world",
			(*Console).debug},
		{"prove", "[options] FILE", "test that runs are deterministic: the same seeds under perturbations",
			(*Console).prove},
		{"explore", "[options] FILE...", "search for runs that fail, guided by the states reached", (*Console).explore},
		{"campaign", "[options] FILE|TEST", "run a resumable search that other machines can join",
			(*Console).runCampaign},
		{"shrink", "[options] FILE", "shrink a failing scenario while it still fails", (*Console).shrink},
		{"mutants", "[options] [NAME...]", "build agents with deliberate bugs and check that scenarios catch them",
			(*Console).mutants},
		{"evaluate", "[options] [STUDY...]", "measure what papers claim about gossip, coordinates and elections",
			withoutConsole(runEvaluate)},
		{"new", "[-o FILE] [DIR]", "write a first test for a program of your own", withoutConsole(newCommand)},
		{"build", "[-o FILE]", "build simctl itself with the deterministic runtime", (*Console).build},
	}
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
	if len(args) == 2 && args[0] == "help" {
		args = []string{args[1], "-h"}
	}
	if len(args) == 0 || slices.Contains([]string{"-h", "-help", "--help", "help"}, args[0]) {
		c.usage()
		return exitOK
	}
	if args[0] == "points" { // former name of the triggers command
		args = append([]string{"triggers"}, args[1:]...)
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

// status returns the exit status for the result of a command. It prints the help text or the error, except errFailed.
func (c *Console) status(ctx context.Context, name string, err error) int {
	var helpText help
	switch {
	case errors.As(err, &helpText):
		c.print(string(helpText))
		return exitOK
	case err == nil:
		return exitOK
	case errors.Is(err, errFailed):
		return exitFailed
	}
	for _, e := range unjoin(err) {
		if ctx.Err() == nil || !errors.Is(e, ctx.Err()) { // the interruption itself is reported below
			c.printError("simctl %s: %s", name, strings.TrimPrefix(e.Error(), errInput.Error()+": "))
		}
	}
	switch {
	case ctx.Err() != nil:
		c.printError("interrupted")
		return exitInterrupted
	case errors.Is(err, errInput):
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
	for _, cmd := range commands() {
		c.printf("  %-8s %-21s %s\n", cmd.name, cmd.usage, cmd.description)
	}
	c.print(`
simctl help COMMAND explains a command. Exit status: 0 all as expected,
1 a check failed or another error occurred, 2 bad input or simctl could not
switch to the deterministic runtime, or find or build simctl-campaign,
130 interrupted.
`)
}

// help is the help text of a command. As an error it means that the user requested it.
type help string

// Error implements error.
func (h help) Error() string { return string(h) }

// flags returns the flag set of a command. -h prints the usage, the text and the list of flags.
func flags(name, usage, text string) *flag.FlagSet {
	f := flag.NewFlagSet(name, flag.ContinueOnError)
	f.SetOutput(io.Discard) // the flag package prints the usage after every error
	f.Usage = func() {
		_, _ = fmt.Fprintf(f.Output(), "Usage: simctl %s %s\n\n%s\n\nOptions:\n", name, usage, text)
		f.PrintDefaults()
	}
	f.BoolFunc("h", "print this help", func(string) error { return flag.ErrHelp })
	return f
}

// parse parses a command's options, which may come before, between and after its arguments, and returns the arguments.
// For -h it returns an error of type help.
func parse(f *flag.FlagSet, args []string) ([]string, error) {
	var rest []string
	for {
		if err := text.ParseFlags(f, args); err != nil {
			if !strings.HasSuffix(err.Error(), flag.ErrHelp.Error()) { // the flag package adds a prefix
				return nil, fmt.Errorf("%w: %w", errInput, err)
			}
			var usage strings.Builder
			f.SetOutput(&usage)
			f.Usage()
			f.SetOutput(io.Discard)
			return nil, help(usage.String())
		}
		if f.NArg() == 0 {
			return rest, nil
		}
		rest = append(rest, f.Arg(0))
		args = f.Args()[1:]
	}
}

// ensureRuntime replaces this process with one with the deterministic runtime, unless it already has that runtime.
// That may need a build, so commands validate their input first. If it fails or is interrupted, the process exits.
func ensureRuntime() { launch.Ensure("tribune/cmd/simctl", false) }
