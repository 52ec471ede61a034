// Program canary contains small programs that exercise the runtime patches of sim/detrt.
// Without a patch that it needs, a program hangs or crashes, or its output is wrong or differs between runs. The
// tests run the programs in child processes. They compare the outputs of most programs with and without
// perturbations of the real process, such as extra garbage collections. For the programs with a deliberate race
// condition, they count how often each schedule exposes it.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"time"

	"tribune/sim/detrt"
	"tribune/sim/detrt/image"
	"tribune/sim/launch"
)

// canary is one of these programs. The tests check what it writes to out.
type canary struct {
	name string
	run  func(out io.Writer)
}

// all returns all canaries, including the races.
func all() []canary {
	list := canaries()
	for _, r := range races() {
		list = append(list, canary{"race-" + r.name, raceMain(r)})
	}
	return list
}

func main() {
	table := map[string]launch.Main{}
	for _, c := range all() {
		table[c.name] = func(in []byte, out io.Writer) {
			var o detrt.Options
			if err := json.Unmarshal(in, &o); err != nil {
				fail(err)
			}
			if c.name == "variables" {
				v, err := image.Variables("/proc/self/exe", func(pkg string) bool { return pkg == "main" })
				if err != nil {
					fail(err)
				}
				detrt.SetVariables(v)
			}
			if err := detrt.Run(o, func() { c.run(out) }); err != nil {
				fail(err)
			}
		}
	}
	launch.ChildMain(table)
	launch.Ensure("tribune/sim/detrt/canary", false)
	var schedule detrt.Schedule
	var err error
	if len(os.Args) == 3 {
		if schedule, err = detrt.ParseSchedule(os.Args[2]); err != nil {
			fail(err)
		}
	}
	if len(os.Args) < 2 || len(os.Args) > 3 || table[os.Args[1]] == nil {
		fmt.Fprintln(os.Stderr, "usage: canary NAME [SCHEDULE], where NAME is one of:")
		for _, c := range all() {
			fmt.Fprintln(os.Stderr, "  "+c.name)
		}
		os.Exit(2)
	}
	start := time.Now()
	out, err := launch.Output(context.Background(), launch.Spec{Main: os.Args[1], Input: input(1, schedule)})
	fmt.Printf("%s", out)
	fmt.Fprintln(os.Stderr, time.Since(start).Round(time.Millisecond))
	if err != nil {
		fail(err)
	}
}

// input returns the input of a canary's process.
func input(seed uint64, s detrt.Schedule) []byte {
	b, err := json.Marshal(detrt.Options{Seed: seed, Schedule: s})
	if err != nil {
		panic(err) // Options can always be marshaled
	}
	return b
}

func fail(err error) {
	fmt.Fprintln(os.Stderr, err)
	os.Exit(1)
}
