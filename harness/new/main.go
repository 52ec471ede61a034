// Command new writes a first test for a command, as `simctl new` does. It builds in a few seconds.
package main

import (
	"flag"
	"fmt"
	"os"

	"tribune/harness/first"
)

func main() {
	var o first.Options
	flag.StringVar(&o.File, "o", first.File, "name of the test `FILE`")
	flag.Var(&o.Layout, "layout", first.LayoutUsage)
	flag.Var(&o.Workload, "workload", first.WorkloadUsage)
	flag.Usage = func() {
		fmt.Fprintf(flag.CommandLine.Output(), "usage: go run ./harness/new [options] [DIR]\n\n%s\n\n", first.About)
		flag.PrintDefaults()
	}
	flag.Parse()
	dir := "."
	switch flag.NArg() {
	case 0:
	case 1:
		dir = flag.Arg(0)
	default:
		flag.Usage()
		os.Exit(2)
	}
	if err := o.Write(dir, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "new:", err)
		os.Exit(1)
	}
}
