// Package vm tests simctl on an emulated arm64 kernel. The simulator changes its own machine code, and depends on the
// size of a memory page, so an emulator of single programs, as in package platforms, would show too little.
//
// The test has the build tag platforms; `make platforms` runs it. It downloads the kernel from the Debian mirror that
// apt uses on this machine, so it cannot share the network namespace of package platforms. It needs no root.
package vm
