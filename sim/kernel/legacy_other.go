//go:build !amd64

package kernel

import "tribune/sim/detrt"

// modern returns the call: other architectures have no such older calls.
func modern(c detrt.Call) detrt.Call { return c }
