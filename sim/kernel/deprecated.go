package kernel

import (
	"syscall"

	"tribune/sim/detrt"
)

// Deprecated: Use [MaxMachines].
const MostMachines = MaxMachines

// Deprecated: Use [Process.Syscall].
func (p *Process) Answer(c detrt.Call) (uintptr, syscall.Errno) { return p.Syscall(c) }
