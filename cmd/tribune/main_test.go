// Package main_test tests the program from the outside: real processes on loopback, on real disks,
// with Consul's official client.
package main_test

import (
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"tribune/harness/lab"
)

// hangTimeout is how long a test waits for a real process before it fails.
const hangTimeout = 2 * time.Minute

// binDir is the temporary directory of the program, once a test has built it.
var binDir string

func TestMain(m *testing.M) {
	lab.Prepare(m)
	m.Run()
	if err := os.RemoveAll(binDir); err != nil {
		log.Fatal(err)
	}
}

var buildOnce = sync.OnceValues(func() (output []byte, err error) {
	if binDir, err = os.MkdirTemp("", "tribune-test-"); err != nil {
		return nil, err
	}
	return exec.Command("go", "build", "-ldflags=-w", "-o", binDir, ".").CombinedOutput()
})

// build returns the path of the program, which all tests share.
func build(t *testing.T) string {
	t.Helper()
	if out, err := buildOnce(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	return filepath.Join(binDir, "tribune")
}
