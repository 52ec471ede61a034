//go:build linux

package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"tribune/sim/progress"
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
	var o options
	flag.StringVar(&o.report, "report", "bench-report", "`DIR` to write the HTML report to")
	flag.StringVar(&o.dir, "dir", "",
		"`DIR` for the servers' data, on the disk to measure (default: the temporary directory)")
	flag.IntVar(&o.rounds, "rounds", 6,
		"number of times each system is measured; with fewer than 6 the confidence is below 95 %")
	flag.DurationVar(&o.duration, "time", time.Second, "time for each operation with one client, and again with 16")
	flag.StringVar(&o.only, "only", "", "measure only operations whose names contain `TEXT`, such as write or DNS")
	flag.StringVar(&o.part, "part", partAll, "measure only one `PART`: operations (each one, with clients at all servers),\n"+
		"paths (writes, reads through a follower, protected reads, restart and restore),\n"+
		"site (client agents, watchers, DNS and changes at a fixed rate; the memory of blocking queries;\n"+
		"a rolling restart; a killed and a frozen leader), or\n"+
		"summary (paths and site, with one round of restart and restore)")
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
	tribune, etcdProgram := filepath.Join(dir, "tribune"), os.Getenv("ETCD")
	if err := build(ctx, "cmd/tribune", tribune); err != nil {
		return err
	}
	if etcdProgram == "" {
		etcdProgram = filepath.Join(dir, "etcd")
		if err := build(ctx, "bench/compare/etcd", etcdProgram); err != nil {
			fmt.Fprintln(os.Stderr, err) // etcd is skipped below, for example if its modules cannot be downloaded
		}
	}
	fsyncLatency, err := measureFsyncLatency(dir)
	if err != nil {
		return err
	}
	s := study{options: o, dir: dir, fsyncLatency: fsyncLatency, results: results{}}
	if s.protection, err = newProtection(dir); err != nil {
		return err
	}
	for _, candidate := range systems(tribune, etcdProgram, o.baseline) {
		version, err := candidate.version(ctx)
		if err != nil {
			fmt.Printf("skipping %s: %v\n", candidate.name(), err)
			s.missing = append(s.missing, fmt.Sprintf("%s was not measured: %v.", candidate.name(), err))
			continue
		}
		s.systems = append(s.systems, candidate)
		s.versions = append(s.versions, version)
	}
	err = s.run(ctx, progress.New(os.Stderr))
	for _, t := range append(s.overview(), s.method().Tables...) { // after an error, what was measured before it
		writeMarkdown(os.Stdout, t)
	}
	if err != nil {
		return err
	}
	page := s.report(strings.Join(append([]string{"go run ./bench/compare"}, os.Args[1:]...), " "))
	if err := page.Write(o.report); err != nil {
		return err
	}
	for _, sentence := range s.summary() {
		fmt.Println(sentence)
	}
	fmt.Println(filepath.Join(o.report, "index.html"))
	return nil
}

// build builds the program in a directory of the repository.
func build(ctx context.Context, dir, program string) error {
	root, err := firstLine(ctx, "go", "list", "-m", "-f", "{{.Dir}}", "tribune")
	if err != nil {
		return fmt.Errorf("find the module tribune: %w", err)
	}
	if out, err := exec.CommandContext(ctx, "go", "build", "-C", filepath.Join(root, dir), "-o", program).CombinedOutput(); err != nil {
		return fmt.Errorf("build %s: %w\n%s", dir, err, out)
	}
	return nil
}

// systems returns the systems to compare, whether or not they are installed.
func systems(tribune, etcdProgram, baseline string) []system {
	all := []system{
		consul{label: base, program: tribune},
		consul{
			label: "Consul", program: os.Getenv("CONSUL"),
			installHint: "install it, for example from conda-forge, and set CONSUL to the program's path",
		},
		etcd{program: etcdProgram},
	}
	if baseline != "" {
		all = append(all, consul{label: "baseline", program: baseline})
	}
	return all
}
