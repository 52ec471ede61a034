// Command program is a child process that calls counted.Loop.
package main

import (
	"fmt"
	"io"

	"tribune/sim/launch"
	"tribune/sim/runs/coverage/testdata/program/counted"
)

func main() {
	launch.ChildMain(map[string]launch.Main{
		"loop": func(in []byte, out io.Writer) { fmt.Fprint(out, counted.Loop(len(in))) },
	})
}
