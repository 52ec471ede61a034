package tribune

import (
	"embed"
	"io/fs"
)

//go:embed scenarios/*.yaml
var scenarios embed.FS

// Scenarios returns the built-in scenario files. They are embedded here because storms vary them, and the package in
// their directory depends on the generator of storms.
func Scenarios() fs.FS {
	dir, _ := fs.Sub(scenarios, "scenarios") // the path is valid
	return dir
}
