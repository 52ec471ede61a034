//go:build !amd64

package kernel

import "tribune/sim/detrt"

// modernize returns c unchanged: legacy calls are converted only on amd64.
func modernize(c detrt.Call) detrt.Call { return c }

// legacyHandler returns nil: only amd64 has legacy calls.
func legacyHandler(uintptr) handler { return nil }
