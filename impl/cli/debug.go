package cli

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"tribune/impl/cli/bundle"
)

func debugCommand() command {
	return command{
		usage:    "[options]",
		synopsis: "Records a debugging archive for operators",
		about: "Records an agent's configuration, members, metrics, log and profiles. Text that\n" +
			"looks like a secret is redacted, but the archive contains names, addresses and\n" +
			"the logged output of health checks and watch handlers. An interrupt ends the\n" +
			"recording early and keeps the data recorded so far.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			var o bundle.Options
			f.DurationVar(&o.Duration, "duration", 5*time.Minute, "`DURATION` of the recording, at least 10s")
			f.DurationVar(&o.Interval, "interval", 30*time.Second, "`DURATION` between samples, at least 5s")
			f.Func("capture", "`TARGET` to record, may be repeated; default: "+strings.Join(bundle.Targets(), ", "),
				func(target string) error {
					o.Targets = append(o.Targets, target)
					return nil
				})
			output := f.String("output", "", "`PATH` of the archive, without .tar.gz; default: tribune-debug-TIME")
			pack := f.Bool("archive", true, "create an archive; -archive=false leaves the files in a directory")
			return func(args []string) error {
				if _, err := c.clientIfNoArgs(args); err != nil {
					return err
				}
				if len(o.Targets) == 0 {
					o.Targets = bundle.Targets()
				}
				if err := o.Validate(); err != nil {
					return c.failf("==> Capture validation failed: %v", err)
				}
				dir := cmp.Or(*output, "tribune-debug-"+time.Now().UTC().Format(bundle.TimeLayout))
				return c.debug(o, filepath.Clean(strings.TrimSuffix(dir, bundle.Suffix)), *pack)
			}
		},
	}
}

func (c *call) debug(o bundle.Options, dir string, pack bool) error {
	result := dir
	if pack {
		result += bundle.Suffix
	}
	if _, err := os.Stat(result); err == nil {
		return fmt.Errorf("the output %s already exists", result)
	}
	fmt.Fprintf(c.Stdout, "==> Recording %s for %v to %s\n", strings.Join(o.Targets, ", "), o.Duration, result)
	o.Progress = func(line string) { fmt.Fprintln(c.Stdout, "==>", line) }
	config := c.config()
	if err := c.loadClientFiles(config); err != nil {
		return err
	}
	if err := bundle.Record(c.signalContext(), config, dir, o); err != nil {
		return err
	}
	if pack {
		if err := bundle.Pack(dir); err != nil {
			return fmt.Errorf("creating the archive (the recorded files remain in %s): %w", dir, err)
		}
	}
	_, err := fmt.Fprintf(c.Stdout, "Saved debug archive: %s\n", result)
	return err
}
