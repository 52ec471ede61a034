// Command program prints results of package sample.
package main

import (
	"fmt"

	"tribune/cmd/simctl/internal/mutate/testdata/sample"
)

func main() { fmt.Print(sample.Clamp(1), sample.Clamp(9), sample.Clamp(20), sample.Monotonic()) }
