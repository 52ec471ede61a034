package outfile

import "io/fs"

// isForeign returns false: Windows has no sticky directories.
func isForeign(fs.FileInfo, string) bool { return false }
