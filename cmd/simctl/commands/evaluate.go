package commands

import (
	"context"
	"fmt"
	"os"
	"strings"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/evaluate"
	"tribune/evaluate/paper"
	"tribune/internal/progress"
	"tribune/internal/text"
)

func runEvaluate(ctx context.Context, args []string) error {
	var names []string
	for _, s := range evaluate.Studies() {
		names = append(names, s.Name)
	}
	f := cmdline.Flags("evaluate", "[options] [STUDY...]", "Measures what papers state about gossip, failure detection, "+
		"network coordinates and\n"+
		"elections, and prints each claim beside the measured value. Studies: "+strings.Join(names, ", ")+
		"\nor all, which is the default.")
	var o evaluate.Options
	f.BoolVar(&o.Quick, "quick", false, "fewer seeds and smaller clusters: a few minutes instead of an hour")
	dir := f.String("report", "",
		"`DIR`: write a page with plots there, the tables as CSV, and the runs as they finish")
	resume := f.Bool("continue", false,
		"use the finished runs in the directory of -report, and run only the missing ones")
	seeds := f.String("seeds", "",
		"`A..B`: the seeds of each case (default: from 1 to a number that depends on the case)")
	cmdline.ParallelVar(f, &o.Parallel)
	selected, err := cmdline.Parse(f, args)
	if err != nil {
		return err
	}
	studies, err := evaluate.Named(selected)
	if err != nil {
		return fmt.Errorf("%w: %w; choose from %s and all", cmdline.ErrInput, err, strings.Join(names, ", "))
	}
	if *seeds != "" {
		if o.Seeds, err = seedRange(*seeds); err != nil {
			return err
		}
	}
	if *dir != "" {
		if err := cmdline.CheckWritableDir("-report", *dir); err != nil {
			return err
		}
	} else if *resume {
		return fmt.Errorf("%w: -continue needs the -report of the earlier runs", cmdline.ErrInput)
	}
	cmdline.EnsureRuntime()
	sections, err := measureEach(ctx, studies, o, *dir, *resume)
	if err != nil {
		return err
	}
	report := evaluate.Paper(evaluateCommand(o.Quick, *seeds, selected), sections)
	if err := report.PrintClaims(os.Stdout); err != nil {
		return err
	}
	if *dir != "" {
		if err := report.Write(*dir); err != nil {
			return err
		}
		fmt.Printf("%s/index.html\n", *dir)
	}
	if n := report.Differing(); n > 0 {
		fmt.Printf("the measurements differ from %s\n", text.Count(n, "claim"))
		return cmdline.ErrFailed
	}
	return nil
}

// measureEach executes the runs of the studies. If dir is set, finished runs are saved in a journal there.
func measureEach(ctx context.Context, studies []evaluate.Study, o evaluate.Options, dir string, resume bool) (
	[]paper.Section, error) {
	if dir != "" {
		journal, err := evaluate.OpenJournal(dir, o.Quick, resume)
		if err != nil {
			return nil, err
		}
		defer func() { _ = journal.Close() }() // nothing can be lost: the journal syncs after each run
		if n := journal.Len(); n > 0 {
			fmt.Fprintf(os.Stderr, "%s has %s\n", dir, text.Count(n, "finished run"))
		}
		o.Journal = journal
	}
	line := progress.New(os.Stderr)
	o.Progress = func(p evaluate.Progress) {
		line.Show(func() string {
			status := fmt.Sprintf("  %d of %d runs", p.Done, p.All)
			if p.Left > 0 {
				status += ", " + progress.About(p.Left)
			}
			return status
		})
	}
	sections, err := evaluate.Run(ctx, studies, o)
	line.Clear()
	if err != nil && o.Journal != nil {
		fmt.Fprintln(os.Stderr, "The finished runs are kept: the build that ran them can resume with -continue.")
	}
	return sections, err
}

// evaluateCommand returns the command that reproduces the results.
func evaluateCommand(quick bool, seeds string, studies []string) string {
	words := []string{"simctl evaluate"}
	if quick {
		words = append(words, "-quick")
	}
	if seeds != "" {
		words = append(words, "-seeds", seeds)
	}
	return strings.Join(append(words, studies...), " ")
}
