// Package native calls C code. It has a test binary of its own, so that the tests of package harness need no C compiler.
package native

// static int one(void) { return 1; }
import "C"

func one() int { return int(C.one()) }
