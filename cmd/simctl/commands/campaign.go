package commands

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"tribune/cmd/internal/campaignflags"
	"tribune/cmd/simctl/internal/cmdline"
	"tribune/internal/progress"
	"tribune/scenarios/spec"
	"tribune/sim/explore/worker"
	"tribune/sim/launch"
)

// campaignProgram runs campaigns. It is a separate module, in cmd/simctl-campaign.
const campaignProgram = "simctl-campaign"

// runCampaign checks the input, and replaces this process with campaignProgram. That program in turn starts the
// executor, which runs the cases: either a test binary, or simctl campaign itself. In an executor, runCampaign serves
// cases instead of replacing the process.
func (c *Console) runCampaign(ctx context.Context, args []string) error {
	f := cmdline.Flags("campaign", "[options] FILE|TEST",
		`Explores a scenario in a search that can be stopped and continued, and that
other machines can join. Failures are grouped by their cause and shrunk. The
queue, the corpus and the findings are in NATS JetStream: by default in an
embedded server on loopback, with its data in a directory. The same command
continues the campaign. See docs/harness/ci.md.

A campaign varies cases as simctl explore does by default. A new case derives
from the corpus as it is at that moment, so two campaigns may try different
cases. The first and every 50th case run twice; a difference is a finding, which
is not shrunk. At most 4,096 cases are queued or running. A case whose result
exceeds 40% of the max_payload of NATS is counted but not stored, and only the
cause of its failure is reported.

The cause of a scenario's failure is the set of failed checks, kinds of anomalies,
violated invariants and unmet recovery conditions. With -test it is the kind of
the problem, with the message of a panic. A run that ends without a result is
repeated once. Such runs are grouped by the first line of their error, ignoring
numbers; with -test they share one cause.

A case may be started more than once, but it is counted once, and none is lost.
Without a coordinator, workers finish the queued cases and wait. The next one
continues, and its -for counts from its own start. A second coordinator takes
over, and the first exits. If one of three NATS servers fails, the campaign
pauses while NATS elects leaders; a silent server is left after about 15 s. After
five minutes without NATS all processes exit, and the campaign can be continued.

To remove a campaign, delete its data directory, or in NATS the bucket simctl_NAME
and the streams simctl_NAME_tasks, simctl_NAME_results and simctl_NAME_corpus.
The subjects of these streams begin with simctl.NAME.

This command starts simctl-campaign, which contains NATS. It looks for that
program in its own directory, then builds it from the clone that simctl was built
from, and without that clone searches PATH.

The exit status is 1 if there are findings, if the campaign has tested too little,
or if it fails itself. It is 2 for bad input, for a worker with another build or
scenario, and if the first connection to NATS fails.`)
	var o campaignflags.Options
	o.Define(f)
	var focus, mutant string
	focusVar(f, &focus)
	cmdline.MutantVar(f, &mutant)
	test := f.String("test", "", "`FILE`: a test binary that uses package harness; run the search of its test TEST")
	rest, err := cmdline.Parse(f, args)
	if err != nil {
		return err
	}
	if err := o.Check(f); err != nil {
		return fmt.Errorf("%w: %w", cmdline.ErrInput, err)
	}
	var executor []string
	switch {
	case len(rest) == 0 && o.Results && o.Name != "":
	case *test != "" && mutant != "":
		return fmt.Errorf("%w: give -test or -mutant, not both", cmdline.ErrInput)
	case *test != "" && focus != "":
		return fmt.Errorf("%w: give -test or -focus, not both", cmdline.ErrInput)
	case *test != "" && len(rest) == 1:
		executor, err = testCommand(*test, rest[0])
	case *test != "":
		return fmt.Errorf("%w: give the name of one test, such as TestFind", cmdline.ErrInput)
	case len(rest) != 1:
		return fmt.Errorf("%w: give one scenario file, such as scenarios/storm.yaml", cmdline.ErrInput)
	default:
		var all []*spec.Scenario
		if all, err = loadFocused(slices.Clone(rest), 0, focus, ""); err != nil {
			return err
		}
		cmdline.EnsureRuntime()
		if worker.Requested() {
			return serveCampaign(ctx, *all[0], mutant)
		}
		executor, err = scenarioCommand(all[0], rest[0], focus, mutant)
	}
	if err != nil {
		return err
	}
	program, err := c.findCampaignProgram(ctx)
	if err != nil {
		return err
	}
	argv := slices.Concat([]string{program}, campaignflags.Args(f), []string{"--"}, executor)
	return fmt.Errorf("start %s: %w", program, syscall.Exec(program, argv, os.Environ()))
}

// scenarioCommand returns the command that runs the cases of a scenario. For a mutant the command is the mutant's
// binary, so that the campaign records the identity of that build.
func scenarioCommand(s *spec.Scenario, file, focus, mutant string) ([]string, error) {
	binary, err := cmdline.Build(mutant, s)
	if err == nil && binary == "" {
		binary, err = os.Executable()
	}
	return []string{binary, "campaign", "-focus=" + focus, "-mutant=" + mutant, "--", file}, err
}

// testCommand returns the command that runs the named test or subtest of a test binary.
func testCommand(binary, test string) ([]string, error) {
	if filepath.Base(binary) == binary {
		binary = "./" + binary // not a program in PATH
	}
	if _, err := exec.LookPath(binary); err != nil {
		return nil, fmt.Errorf("%w: -test: %w; go test PACKAGE -harness.build FILE writes a test binary", cmdline.ErrInput,
			errors.Unwrap(err))
	}
	levels := strings.Split(test, "/")
	for i, name := range levels {
		levels[i] = "^" + regexp.QuoteMeta(name) + "$"
	}
	return []string{binary, "-test.run=" + strings.Join(levels, "/")}, nil
}

// findCampaignProgram returns the path of campaignProgram. It looks next to this executable, where release packages
// install it; otherwise it builds the program from source, and without sources it searches PATH.
func (c *Console) findCampaignProgram(ctx context.Context) (string, error) {
	if self, err := os.Executable(); err == nil {
		if program, err := exec.LookPath(filepath.Join(filepath.Dir(self), campaignProgram)); err == nil {
			return program, nil
		}
	}
	sources, err := launch.Sources()
	dir := filepath.Join(sources, "cmd", campaignProgram)
	if err == nil {
		_, err = os.Stat(dir) // the module cache omits nested modules
	}
	if err == nil {
		return c.buildCampaignProgram(ctx, dir)
	}
	if program, err := exec.LookPath(campaignProgram); err == nil {
		return program, nil
	}
	return "",
		fmt.Errorf("%w: %s is neither in simctl's directory nor in PATH, and its sources are missing; "+
			"install Tribune's package, or run go install -C cmd/%[2]s in a clone", cmdline.ErrInput, campaignProgram)
}

// buildCampaignProgram builds the program as a tool of its module, which the go command keeps in its cache.
func (c *Console) buildCampaignProgram(ctx context.Context, dir string) (string, error) {
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, "go", "tool", "-n", campaignProgram)
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, &stdout, &stderr
	cmd.Env = append(cmd.Environ(), "GOWORK=off")
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	done := make(chan error)
	go func() { done <- cmd.Run() }()
	line := progress.New(c.Err)
	defer line.Clear()
	for start := time.Now(); ; {
		select {
		case <-time.After(2 * time.Second):
			line.Show(func() string {
				return fmt.Sprintf("building %s and NATS (later runs start at once): %.0f s", campaignProgram,
					time.Since(start).Seconds())
			})
		case err := <-done:
			if ctx.Err() != nil {
				return "", ctx.Err()
			}
			if err != nil {
				return "", fmt.Errorf("%w: build %s: %w\n%s", cmdline.ErrInput, dir, err, &stderr)
			}
			return strings.TrimSpace(stdout.String()), nil
		}
	}
}
