// Command early prints what the initializers of its package-level variables see. It is in an internal
// directory to test that a program can be linked even if package sim may not import it.
package main

import (
	"flag"
	"fmt"
	"os"
)

var (
	dir, _    = os.Getwd()
	config, _ = os.ReadFile("config")
	seen      = fmt.Sprintf("%q %s %s %q %s %s", os.Args, flag.CommandLine.Name(), os.Getenv("ID"),
		os.Getenv("TRIBUNE_CHILD"), dir, config)
)

func main() { fmt.Println(seen) }
