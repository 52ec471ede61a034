package tribune

import (
	"embed"
	"io/fs"
)

//go:embed sim/*.go sim/runs/snapshots sim/kernel sim/simnet sim/simdisk sim/trace/*.go sim/event sim/launch
//go:embed sim/detrt/*.go sim/detrt/*.txt sim/detrt/deadlock sim/detrt/image sim/detrt/overlay sim/detrt/packages
//go:embed internal/progress netmodel/doc.go netmodel/dist.go impl/host/host.go impl/base/system/*.go
//go:embed cmd/simctl/internal/testbed
var simulator embed.FS

// SimulatorSources returns the source files of the simulated machine. simctl test compiles them into the tests of
// other modules, also on machines without a copy of this one.
func SimulatorSources() fs.FS { return simulator }
