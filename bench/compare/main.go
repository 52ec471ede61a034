//go:build linux

package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	_ "tribune/internal/cleanenv" // the clients must not use the token of the user's shell
	"tribune/internal/progress"
)

// options are the command's flags.
type options struct {
	report   string        // output directory of the report
	dir      string        // parent directory of the servers' data
	rounds   int           // how many times each system is measured
	duration time.Duration // how long an operation is measured with one client, and again with 16
	part     string        // partAll, or the only part to measure
	baseline string        // another build of Tribune to compare with; may be empty
	only     string        // selects operations by a substring of their names
	protect  bool          // ACLs, TLS and gossip encryption
}

func main() {
	exitIfProbe()
	var o options
	flag.StringVar(&o.report, "report", "bench-report", "`DIR` to write the HTML report to")
	flag.StringVar(&o.dir, "dir", "",
		"`DIR` for the servers' data, on the disk to measure (default: the temporary directory)")
	flag.IntVar(&o.rounds, "rounds", 6,
		"number of times each system is measured; with fewer than 6 the confidence is below 95 %")
	flag.DurationVar(&o.duration, "time", time.Second, "time for each operation with one client, and again with 16")
	flag.StringVar(&o.only, "only", "",
		"measure only operations whose names contain `TEXT`, such as write; 'write|DNS' selects both")
	flag.StringVar(&o.part, "part", partAll, "measure only one `PART`: operations (each one, with clients at all servers),\n"+
		"paths (writes, also with 3 ms added to each sync, which needs strace; reads at the leader and a follower;\n"+
		"protected reads; the usual requests through a client agent; restart and restore),\n"+
		"site (client agents, watchers, DNS and changes at a fixed rate; the memory of blocking queries;\n"+
		"a rolling restart; a killed, a frozen and a sick leader, which needs strace),\n"+
		"summary (paths and site, without the load of 10,000 watchers, and with one round of restart and restore), or\n"+
		"quick (three paths and one load of a site, in under three minutes; it builds no peer, and takes\n"+
		"those that the variables CONSUL and ETCD name, or else consul and etcd in PATH)")
	flag.StringVar(&o.baseline, "baseline", "", "also measure `PROGRAM`, another build of Tribune")
	flag.BoolVar(&o.protect, "protect", false,
		"measure the part operations with ACLs, HTTPS, TLS between servers and gossip encryption, and without etcd")
	flag.Parse()
	if flag.NArg() > 0 || o.rounds < 1 || o.duration <= 0 || (&study{options: o}).selectsNothing() {
		flag.Usage()
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := compare(ctx, o)
	if ctx.Err() != nil {
		err = errors.New("interrupted; all servers are stopped")
	}
	stop()
	if err != nil {
		fmt.Fprintf(os.Stderr, "compare: %v\n", err)
		os.Exit(1)
	}
}

// compare measures the installed systems and writes the report.
func compare(ctx context.Context, o options) (err error) {
	dir, err := os.MkdirTemp(o.dir, "tribune-compare-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	s := study{options: o, dir: dir, results: results{}}
	if err := s.add(ctx, program{name: base, source: "cmd/tribune", open: openTribune}); err != nil {
		return err
	}
	s.addPeers(ctx)
	if s.fsyncLatency, err = measureFsyncLatency(dir); err != nil {
		return err
	}
	s.addSlowDisk(ctx)
	s.addSickLeader(ctx)
	if s.protection, err = newProtection(dir); err != nil {
		return err
	}
	fmt.Fprintln(os.Stderr, "measuring", s.describeSystems())
	return s.runAndReport(ctx, os.Stdout)
}

// runAndReport runs the study, prints its tables and writes its page. After an error, they have what was measured.
func (s *study) runAndReport(ctx context.Context, out io.Writer) error {
	runErr := s.run(ctx, progress.New(os.Stderr))
	if len(s.results) == 0 {
		// An empty page must not replace an earlier one.
		return errors.Join(runErr, errors.New("nothing was measured, so no report was written"))
	}
	for _, t := range append(s.overview(), s.method().Tables...) {
		writeMarkdown(out, t)
	}
	for _, sentence := range slices.Concat(s.summary(), s.missing) {
		fmt.Fprintln(out, sentence)
	}
	page := s.report(strings.Join(append([]string{"go run ./bench/compare"}, os.Args[1:]...), " "))
	if err := page.Write(s.options.report); err != nil {
		return errors.Join(runErr, err)
	}
	fmt.Fprintln(out, filepath.Join(s.options.report, "index.html"))
	return runErr
}
