//go:build !amd64

package kernel

import "tribune/sim/detrt"

// modernize returns c unchanged: only amd64 has legacy calls.
func modernize(c detrt.Call) detrt.Call { return c }
