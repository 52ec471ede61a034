// Command typecheck type-checks the given packages and their dependencies for the platform in GOOS and GOARCH.
// Unlike go build and go vet it compiles nothing, so it takes seconds with an empty cache.
package main

import (
	"flag"
	"log"
	"os"

	"golang.org/x/tools/go/packages"
)

func main() {
	tests := flag.Bool("test", false, "include the packages' tests")
	modfile := flag.String("modfile", "", "`FILE` to use in place of go.mod")
	flag.Parse()
	mode := packages.NeedName | packages.NeedImports | packages.NeedDeps | packages.NeedTypes
	config := &packages.Config{Mode: mode, Tests: *tests, BuildFlags: []string{"-modfile=" + *modfile}}
	loaded, err := packages.Load(config, flag.Args()...)
	if err != nil {
		log.Fatal(err)
	}
	if len(loaded) == 0 {
		log.Fatalf("no package matches %q", flag.Args())
	}
	if packages.PrintErrors(loaded) > 0 {
		os.Exit(1)
	}
}
