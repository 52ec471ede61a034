//go:build linux && !tribune_sim

package main

// Keep the imports few: the first run compiles them twice, with the standard and with the deterministic runtime.
import (
	"context"
	"fmt"
	"os"

	"tribune/sim/launch"
)

func main() {
	if len(os.Args) == 2 && os.Args[1] == "clean" { // it would remove the second stage right after its build
		if err := launch.Clean(context.Background(), os.Stdout); err != nil {
			fmt.Fprintln(os.Stderr, "simctl clean:", err)
			os.Exit(1)
		}
		return
	}
	launch.Ensure("tribune/cmd/simctl", false)
}
