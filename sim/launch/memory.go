package launch

import (
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"
)

// availableMemory returns the bytes that this process and its children can use, or 0 if that is unknown. root is the
// file system of a Linux machine.
func availableMemory(root fs.FS) int64 {
	meminfo, _ := fs.ReadFile(root, "proc/meminfo") // without it, the number is missing below
	_, rest, _ := strings.Cut(string(meminfo), "MemAvailable:")
	var kibibytes int64
	if _, err := fmt.Sscan(rest, &kibibytes); err != nil {
		return 0
	}
	available := kibibytes << 10
	for _, file := range limitFiles(root) {
		text, _ := fs.ReadFile(root, file) // a missing file sets no limit, nor does "max"
		if limit, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64); err == nil {
			available = min(available, limit)
		}
	}
	return available
}

// limitFiles lists the files that may limit the memory of this process: those of its cgroups and all their ancestors.
// A container may have its own cgroup mounted as the root, whatever its path is.
func limitFiles(root fs.FS) []string {
	cgroups, _ := fs.ReadFile(root, "proc/self/cgroup") // a kernel need not have cgroups
	var files []string
	for line := range strings.Lines(string(cgroups)) {
		_, rest, _ := strings.Cut(strings.TrimSpace(line), ":")
		controllers, group, _ := strings.Cut(rest, ":")
		var names []string
		switch {
		case controllers == "": // version 2
			names = []string{"memory.max", "memory.high"}
		case slices.Contains(strings.Split(controllers, ","), "memory"):
			names = []string{"memory.limit_in_bytes"}
		}
		dir := path.Join("sys/fs/cgroup", controllers)
		for element := range strings.SplitSeq(group, "/") { // the first is empty
			dir = path.Join(dir, element)
			for _, name := range names {
				files = append(files, path.Join(dir, name))
			}
		}
	}
	return files
}
