//go:build tribune_sim

package main

import (
	"os"

	"tribune/cmd/simctl/commands"
	"tribune/sim/launch"
)

func main() {
	launch.ChildMain(commands.Children())
	os.Exit(commands.Run(commands.Console{In: os.Stdin, Out: os.Stdout, Err: os.Stderr}, os.Args[1:]))
}
