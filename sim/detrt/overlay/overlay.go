// Package overlay applies search-and-replace source patches to a Go build.
//
// A Patch names a file of the standard library, of this module or of a library, and replaces a text
// in it. The text must occur exactly once, or a given number of times. Otherwise Write fails
// with an error that names the Go version, the patch and the file. This detects patches that no longer
// apply after an update.
//
// The go tool's -overlay flag replaces files of the standard library and of the module being built,
// but not files in the module cache. A patched library from the cache is therefore copied, and the build
// gets a go.mod (-modfile) that replaces the library by the copy.
package overlay

// Patch replaces a text in a source file.
type Patch struct {
	// Name identifies the patch.
	Name string
	// Why is the reason for the patch, such as what goes wrong without it or, for a mutant, with it.
	Why string
	// File is an import path followed by a file name: "runtime/rand.go",
	// "github.com/hashicorp/raft/raft.go".
	File string
	// Old is the text to replace. It must occur exactly once in the file, or Times times. An empty
	// Old adds a file with New as its text; the file must not exist.
	Old string
	// New replaces Old.
	New string
	// Times is the number of occurrences of Old, if not one. All are replaced.
	Times int
}
