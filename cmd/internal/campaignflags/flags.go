// Package campaignflags defines the options that simctl campaign validates and passes to simctl-campaign.
package campaignflags

import (
	"errors"
	"flag"
	"fmt"
	"net"
	"regexp"
	"runtime"
	"slices"
	"time"
)

// Options are the options of a campaign; Define describes them.
type Options struct {
	Name                 string
	Join, Results, Renew bool

	For, Shrink, Lease time.Duration
	Cases              uint64
	Findings, Parallel int

	Report, JUnit, HTTP string

	Data string
	Port int

	URL, Creds, CA, Cert, Key string
	Replicas                  int
}

// MaxOutstanding is the maximum number of cases that a campaign keeps queued or running.
const MaxOutstanding = 4096

// Define adds the options to a flag set.
func (o *Options) Define(f *flag.FlagSet) {
	f.StringVar(&o.Name, "name", "", "`NAME` of the campaign (default: that of the scenario and its mutant, or of the test's system)")
	f.BoolVar(&o.Join, "join", false, "run only as a worker of the campaign at -url, until it ends;\n"+
		"without a running campaign, wait for a coordinator or until -for expires")
	f.BoolVar(&o.Results, "results", false, "only write the campaign's results so far; works with any build;\n"+
		"while the embedded server runs, give the URL that it has printed as -url")
	f.BoolVar(&o.Renew, "renew", false, "if the build or the scenario has changed, reset counts and findings; "+
		"a changed scenario also starts a new corpus,\n"+
		"as do other bounds or generated cases of a test; without -renew, such a change is an error")

	f.DurationVar(&o.For, "for", 0, "`TIME`, such as 8h: end the search after this time, and shrink the remaining findings "+
		"(default: no time limit)")
	f.Uint64Var(&o.Cases, "cases", 0, "end the search when the campaign has `N` cases in total")
	f.IntVar(&o.Findings, "findings", 0, "end the search when the campaign has `N` findings in total")
	f.DurationVar(&o.Shrink, "shrink", 5*time.Minute, "`TIME` to shrink each finding, on one core; 0: do not shrink")
	f.DurationVar(&o.Lease, "lease", 30*time.Second,
		"`TIME` after which the cases of an unresponsive worker are reassigned")
	// GOMAXPROCS respects the processor limit of a container.
	f.IntVar(&o.Parallel, "parallel", runtime.GOMAXPROCS(0), "`N` parallel runs in this process; 0: only coordinate")

	f.StringVar(&o.Report, "report", "", "`DIR`: write findings and progress page there (default: runs/campaign/NAME)")
	f.StringVar(&o.JUnit, "junit", "", "`FILE`: write the findings there as JUnit XML")
	f.StringVar(&o.HTTP, "http", "127.0.0.1:0", "`ADDRESS` of the progress page; empty: none")

	f.StringVar(&o.Data, "data", "", "`DIR` of the embedded NATS server (default: runs/campaign/NAME.data)")
	f.IntVar(&o.Port, "port", 0, "`PORT` of the embedded NATS server on 127.0.0.1 (default: any)")

	f.StringVar(&o.URL, "url", "", "`URLS` of NATS servers with JetStream, separated by commas (default: embed one)")
	f.StringVar(&o.Creds, "creds", "", "`FILE` with NATS credentials; a password or token goes into the URL")
	f.StringVar(&o.CA, "tls-ca", "", "`FILE` with the CA of the NATS servers' certificates")
	f.StringVar(&o.Cert, "tls-cert", "", "`FILE` with a client certificate for NATS")
	f.StringVar(&o.Key, "tls-key", "", "`FILE` with the key of that certificate")
	f.IntVar(&o.Replicas, "replicas", 0, "`N` replicas of a new campaign (default: 3 in a NATS cluster, otherwise 1)")
}

// validName matches the names of campaigns. NATS accepts them in the name of a bucket and as a token of a subject.
var validName = regexp.MustCompile(`^[A-Za-z0-9_-]{1,100}$`)

// Check returns an error for options that are invalid or contradict each other. f is the parsed flag set.
func (o *Options) Check(f *flag.FlagSet) error {
	switch {
	case o.Name != "" && !validName.MatchString(o.Name):
		return fmt.Errorf("-name %q: use at most 100 ASCII letters, digits, - and _", o.Name)
	case o.For < 0 || o.Shrink < 0 || o.Findings < 0:
		return errors.New("-for, -shrink and -findings must not be negative")
	case o.Lease < time.Second:
		return fmt.Errorf("-lease %v: give at least 1s", o.Lease)
	case o.Parallel < 0 || o.Parallel > MaxOutstanding:
		return fmt.Errorf("-parallel %d: give a number from 0 to %d", o.Parallel, MaxOutstanding)
	case o.Port < 0 || o.Port > 65535:
		return fmt.Errorf("-port %d: give a number from 1 to 65535", o.Port)
	case o.Replicas < 0 || o.Replicas > 5:
		return fmt.Errorf("-replicas %d: give a number from 1 to 5", o.Replicas)
	case o.Join && o.URL == "":
		return errors.New("-join needs the -url of the campaign's NATS server")
	case o.Join && o.Parallel == 0:
		return errors.New("-join with -parallel 0 would do nothing")
	case (o.Cert == "") != (o.Key == ""):
		return errors.New("give both -tls-cert and -tls-key")
	}
	if _, _, err := net.SplitHostPort(o.HTTP); o.HTTP != "" && err != nil {
		return fmt.Errorf("-http %q: give a host and a port, such as 127.0.0.1:8080", o.HTTP)
	}
	coordinatorFlags := []string{"renew", "cases", "findings", "shrink", "lease", "http", "replicas"}
	var err error
	for _, rule := range []struct {
		applies   bool
		condition string
		unused    []string
	}{
		{o.Join, "with -join", append([]string{"results", "report", "junit"}, coordinatorFlags...)},
		{o.Results, "with -results", append([]string{"for", "parallel"}, coordinatorFlags...)},
		{o.URL != "", "with -url", []string{"data", "port"}},
		{o.URL == "", "without -url", []string{"creds", "tls-ca", "tls-cert", "tls-key", "replicas"}},
	} {
		f.Visit(func(given *flag.Flag) {
			if err == nil && rule.applies && slices.Contains(rule.unused, given.Name) {
				err = fmt.Errorf("-%s has no effect %s", given.Name, rule.condition)
			}
		})
	}
	return err
}

// Args returns the options that were given in a parsed flag set, as arguments. It omits those that Define did not add.
func Args(f *flag.FlagSet) []string {
	defined := flag.NewFlagSet("", flag.ContinueOnError)
	new(Options).Define(defined)
	var args []string
	f.Visit(func(given *flag.Flag) {
		if defined.Lookup(given.Name) != nil {
			args = append(args, "-"+given.Name+"="+given.Value.String())
		}
	})
	return args
}
