package cli

import (
	"errors"
	"io"
	"testing"

	"tribune/impl/local/watch"
)

func TestPrintChangeReportsFailedWrite(t *testing.T) {
	r, w := io.Pipe()
	_ = r.Close() // makes each write fail
	c := call{Env: Env{Stdout: w}}
	if err := c.printChange(watch.Change{Data: []byte("null")}); !errors.Is(err, io.ErrClosedPipe) ||
		errors.Is(err, errPrinted) {
		t.Errorf("printChange() to a closed pipe = %v, want only %v", err, io.ErrClosedPipe)
	}
}
