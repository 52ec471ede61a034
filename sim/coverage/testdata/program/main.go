// Command program is a child process that calls counted.Loop.
package main

import (
	"fmt"
	"io"

	"tribune/sim/coverage/testdata/program/counted"
	"tribune/sim/launch"
)

func main() {
	launch.ChildMain(map[string]launch.Main{
		"loop": func(in []byte, out io.Writer) { fmt.Fprint(out, counted.Loop(len(in))) },
	})
}
