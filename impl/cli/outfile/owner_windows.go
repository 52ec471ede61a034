package outfile

import "io/fs"

// noFollow is no flag, since no link is foreign.
const noFollow = 0

// isForeign returns false: Windows has no sticky directories, and creating a symbolic link takes a privilege.
func isForeign(fs.FileInfo, string) bool { return false }
