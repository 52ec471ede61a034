//go:build !linux

package main

import (
	"fmt"
	"os"
)

func main() {
	fmt.Fprintln(os.Stderr, `simctl needs Linux. On this system, use a container. In a clone:

    docker run --rm -v "$PWD":/src -v tribune-go:/go -v tribune-cache:/root/.cache -w /src golang:1.26 \
        go run ./cmd/simctl run scenarios/partition.yaml`)
	os.Exit(2)
}
