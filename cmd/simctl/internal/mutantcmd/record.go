package mutantcmd

import (
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"runtime"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/scenarios/mutants"
)

// A record is the file of measurements that -rates names.
type record struct {
	file   string
	update bool // new measurements are written to the file
}

func (r *record) define(f *flag.FlagSet, file, update string) {
	f.StringVar(&r.file, "rates", "", "`FILE` "+file)
	f.BoolVar(&r.update, "update", false, "write "+update+" to the file of -rates")
}

// load returns the measurements. There are none without a file, or if a file that is to be updated does not exist.
func (r record) load() (mutants.Rates, error) {
	switch {
	case r.file == "" && r.update:
		return mutants.Rates{}, fmt.Errorf("%w: -update saves measurements in a file; name it with -rates", cmdline.ErrInput)
	case r.file == "":
		return mutants.Rates{}, nil
	}
	rates, err := mutants.ReadRates(r.file)
	switch {
	case r.update && errors.Is(err, fs.ErrNotExist):
		return mutants.Rates{}, cmdline.CheckOutputFile("-rates", r.file)
	case err != nil:
		return rates, fmt.Errorf("%w: -rates: %w", cmdline.ErrInput, err)
	}
	return rates, nil
}

// change changes the file, if -update is given. It reads the file again, which may have changed during a measurement.
func (r record) change(f func(*mutants.Rates)) error {
	if !r.update {
		return nil
	}
	rates, err := r.load()
	if err != nil {
		return err
	}
	f(&rates)
	return rates.WriteFile(r.file)
}

// checkUpdated refuses -rates without -update, for the commands that do not compare measurements.
func (r record) checkUpdated() error {
	if r.file != "" && !r.update {
		return fmt.Errorf("%w: -rates requires -update", cmdline.ErrInput)
	}
	return nil
}

// machine describes this machine, for readers of the measurements.
func machine() string {
	return fmt.Sprintf("%d cores, %s/%s, %s", runtime.NumCPU(), runtime.GOOS, runtime.GOARCH, runtime.Version())
}
