//go:build unix

package outfile

import (
	"io/fs"
	"os"
	"syscall"
)

// noFollow is the flag of os.OpenFile that refuses a symbolic link.
const noFollow = syscall.O_NOFOLLOW

// isForeign reports whether another user controls where the data for an entry of dir would go.
func isForeign(entry fs.FileInfo, dir string) bool {
	if owner(entry) == os.Geteuid() || belongsToRoot(entry) {
		return false
	}
	if entry.Mode()&fs.ModeSymlink != 0 {
		return true
	}
	// For other files, this is the rule of Linux's fs.protected_fifos.
	const shared = fs.ModeSticky | 0o002
	parent, err := os.Stat(dir)
	if err != nil || parent.Mode()&shared != shared {
		return false
	}
	return owner(entry) != owner(parent)
}

// belongsToRoot reports whether root owns a file. In a user namespace, root's files, such as the link /dev/stdout, have
// another ID than 0: that of the root directory.
func belongsToRoot(entry fs.FileInfo) bool {
	if owner(entry) == 0 {
		return true
	}
	top, err := os.Stat("/")
	return err == nil && owner(entry) == owner(top)
}

func owner(info fs.FileInfo) int { return int(info.Sys().(*syscall.Stat_t).Uid) }
