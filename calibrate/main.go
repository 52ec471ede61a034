//go:build linux

package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"

	_ "tribune/internal/cleanenv" // the clients must not use the token of the user's shell
	"tribune/sim/launch"
)

// Exit statuses.
const (
	exitOK      = 0 // no verdict is DIFFERS, or the calibration was skipped
	exitFailure = 1 // a verdict is DIFFERS, or an error ended the calibration
	exitInput   = 2 // invalid flags or arguments
)

// options are the command's flags.
type options struct {
	scale   float64 // multiplies the number of measurements
	only    string  // the name of the plan to measure; "": all
	seeds   uint64  // number of simulations of each plan
	noCosts bool    // simulate without the measured costs of fsyncs and messages
	dir     string  // parent directory of the real agents' data
	save    string  // file to write the real measurements to
	load    string  // file to read real measurements from
}

// plans returns the plans that the options select.
func (o options) plans() []Plan {
	return slices.DeleteFunc(plans(o.scale), func(p Plan) bool { return o.only != "" && p.Name != o.only })
}

func main() {
	if len(os.Args) == 2 && helpers()[os.Args[1]] != nil {
		if err := runHelper(helpers()[os.Args[1]]); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(exitFailure)
		}
		return
	}
	launch.ChildMain(children())
	var o options
	flag.Float64Var(&o.scale, "scale", 1, "multiply the number of measurements by `FACTOR`")
	flag.Uint64Var(&o.seeds, "seeds", 5, "simulations per link, each with as many measurements as in reality")
	flag.BoolVar(&o.noCosts, "bare", false, "simulate without the measured costs of fsyncs and messages")
	flag.StringVar(&o.dir, "dir", "", "`DIR` on the disk to measure; empty: the temporary directory")
	flag.StringVar(&o.save, "keep", "", "write the real measurements to `FILE`")
	flag.StringVar(&o.load, "known", "",
		"compare with the real measurements in `FILE` instead of taking them; needs no root")
	flag.StringVar(&o.only, "only", "", "measure only the plan `NAME`: direct, delay, loss or zone")
	flag.Parse()
	if flag.NArg() > 0 || len(o.plans()) == 0 || o.scale <= 0 || o.seeds == 0 {
		flag.Usage()
		os.Exit(exitInput)
	}
	launch.Ensure("tribune/calibrate", false)
	if reason := unsupportedReason(); reason != "" && o.load == "" {
		fmt.Printf("calibrate: SKIPPED: %s\n", reason)
		return
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	rows, err := calibrate(ctx, o)
	stop()
	if err == nil {
		err = report(rows)
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "calibrate: %v\n", err)
		os.Exit(exitFailure)
	}
}

// calibrate measures in reality and in the simulator, and compares the results.
func calibrate(ctx context.Context, o options) (rows []comparison, err error) {
	all, err := loadOrMeasureReal(ctx, o)
	if err != nil {
		return nil, err
	}
	for _, real := range all {
		fmt.Printf("%s: a message costs %s, an fsync %s\n", real.Plan.Link, formatQuantiles(real.Machine.Message),
			formatQuantiles(real.Machine.Sync))
		if o.noCosts {
			real.Machine = Machine{}
		}
		simulated := Samples{}
		started := time.Now()
		virtual := time.Duration(0)
		for seed := range o.seeds {
			result, err := simulate(ctx, simInput{real.Plan, seed + 1, real.Machine})
			if err != nil {
				return nil, err
			}
			virtual += result.Virtual
			for kind, samples := range result.Samples {
				simulated[kind] = append(simulated[kind], samples...)
			}
		}
		fmt.Printf("%s: simulated %v in %v\n", real.Plan.Link, virtual.Round(time.Second),
			time.Since(started).Round(time.Second))
		for _, kind := range append(slices.Concat(phases()...), zoneMeasurements()...) {
			if len(real.Samples[kind]) > 0 {
				rows = append(rows, compare(real.Plan, kind, real.Samples[kind], simulated[kind]))
			}
		}
	}
	return rows, nil
}

// loadOrMeasureReal takes the real measurements, or reads them from the file o.load.
func loadOrMeasureReal(ctx context.Context, o options) (all []realResults, err error) {
	if o.load != "" {
		text, err := os.ReadFile(o.load)
		if err == nil {
			err = json.Unmarshal(text, &all)
		}
		return all, err
	}
	dir, err := os.MkdirTemp(o.dir, namePrefix)
	if err != nil {
		return nil, err
	}
	program := filepath.Join(dir, "tribune")
	defer func() {
		if err == nil || errors.Is(err, errInterrupted) {
			err = errors.Join(err, os.RemoveAll(dir))
			return
		}
		_ = os.Remove(program) // keep the logs in dir for debugging
	}()
	build := exec.CommandContext(ctx, "go", "build", "-o", program, "tribune/cmd/tribune")
	if out, err := build.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("go build: %w\n%s", err, out)
	}
	for _, plan := range o.plans() {
		real, err := runReal(ctx, plan, program, dir)
		if err != nil {
			return nil, err
		}
		if all = append(all, real); o.save == "" {
			continue
		}
		text, err := json.Marshal(all)
		if err == nil {
			err = os.WriteFile(o.save, text, 0o644)
		}
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// runReal takes a plan's measurements in reality, and prints a summary.
func runReal(ctx context.Context, plan Plan, program, dir string) (real realResults, err error) {
	data := filepath.Join(dir, plan.Name)
	if err := os.Mkdir(data, 0o700); err != nil {
		return real, err
	}
	fmt.Printf("%s: real agents\n", plan.Link)
	started := time.Now()
	real, err = realCluster{
		Program: program, Dir: data, Prefix: namePrefix + strconv.Itoa(os.Getpid()) + "-", Plan: plan,
	}.spawnHelper(ctx, "-measure", "nice", "-n", strconv.Itoa(niceness))
	if err != nil {
		return real, err
	}
	lateness := newSortedSample(real.Late)
	real.Late = nil // only needed for the summary
	fmt.Printf("%s: real agents took %v; the router's lag had a median of %s and a 99th percentile of %s\n",
		plan.Link, time.Since(started).Round(time.Second), formatSeconds(lateness.quantile(0.5)),
		formatSeconds(lateness.quantile(0.99)))
	return real, nil
}

// report prints the table. It returns an error if a verdict is DIFFERS.
func report(rows []comparison) error {
	fmt.Println()
	if err := writeTable(os.Stdout, rows); err != nil {
		return err
	}
	fmt.Print(legend)
	if differences := explanations(rows); differences != "" {
		fmt.Printf("\nDifferences:\n\n%s", differences)
	}
	for _, c := range rows {
		if c.verdict == differs {
			return fmt.Errorf("a measurement of the simulator differs from reality by more than the tolerance")
		}
	}
	return nil
}
