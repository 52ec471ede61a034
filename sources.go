package tribune

import (
	"embed"
	"io/fs"
)

//go:embed sim/*.go sim/detrt/*.go sim/detrt/*.txt sim/detrt/packages sim/libraries
//go:embed sim/deadline sim/event sim/image sim/kernel sim/launch sim/look sim/overlay sim/progress sim/revision
//go:embed sim/simdisk sim/simnet sim/trace/*.go netmodel/doc.go netmodel/dist.go impl/host/host.go
//go:embed impl/base/system/*.go sim/deadlock cmd/simctl/internal/testbed
var simulator embed.FS

// SimulatorSources returns the source files of the simulated machine. simctl test compiles them into the tests of
// other modules, also on machines without a copy of this one.
func SimulatorSources() fs.FS { return simulator }
