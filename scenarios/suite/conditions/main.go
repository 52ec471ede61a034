// Conditions writes the table of conditions into a directory, as one scenario file for each cell. `make conditions` compares
// them with the last release; see docs/internals/testing.md.
//
// Usage:
//
//	go run ./scenarios/suite/conditions DIR
package main

import (
	"fmt"
	"os"
	"path/filepath"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: conditions DIR")
		os.Exit(2)
	}
	if err := write(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, "conditions: write the cells:", err)
		os.Exit(1)
	}
}

func write(dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for _, c := range cells() {
		if err := os.WriteFile(filepath.Join(dir, c.name()+".yaml"), []byte(c.scenario()), 0o644); err != nil {
			return err
		}
	}
	return nil
}
