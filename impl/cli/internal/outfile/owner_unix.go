//go:build unix

package outfile

import (
	"io/fs"
	"os"
	"syscall"
)

// isForeign applies the rule of Linux's fs.protected_symlinks to an entry of dir.
func isForeign(entry fs.FileInfo, dir string) bool {
	const shared = fs.ModeSticky | 0o002
	parent, err := os.Stat(dir)
	if err != nil || parent.Mode()&shared != shared {
		return false
	}
	return owner(entry) != os.Geteuid() && owner(entry) != owner(parent)
}

func owner(info fs.FileInfo) int { return int(info.Sys().(*syscall.Stat_t).Uid) }
