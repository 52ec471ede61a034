//go:build tribune_sim

package detrt

import (
	"encoding/binary"
	"fmt"
	"reflect"
	"runtime"
	"syscall"
	"unsafe"
)

//go:linkname simFindAssembly runtime.simFindAssembly
func simFindAssembly(suffixes ...string) []uintptr

//go:linkname simNoErrorEntry syscall.simNoErrorEntry
func simNoErrorEntry() uintptr

//go:linkname nanotime runtime.nanotime
func nanotime() int64

//go:linkname simNanotime runtime.simNanotime
func simNanotime() int64

// pageSize is the only supported size of a memory page, in bytes.
const pageSize = 4096

// redirectAll redirects to the simulation the functions by which libraries bypass packages syscall and time.
//
// Most system calls of golang.org/x/sys/unix use package syscall anyway. Calls that cannot fail, such as
// unix.Getpid, use the assembly functions of that module instead, which an overlay of the standard library does not
// reach.
//
// Some libraries, such as ristretto, read the clock with runtime.nanotime. The runtime's own calls are
// inlined, so they are not redirected, unless inlining is disabled.
func redirectAll() error {
	if size := syscall.Getpagesize(); size != pageSize {
		return fmt.Errorf("detrt: the simulation needs a kernel with pages of %d bytes; this one has %d", pageSize, size)
	}
	jumps := [][2]uintptr{{reflect.ValueOf(nanotime).Pointer(), reflect.ValueOf(simNanotime).Pointer()}}
	// A program may have no copy of the module, or several.
	for _, entry := range simFindAssembly("/x/sys/unix.RawSyscallNoError", "/x/sys/unix.SyscallNoError") {
		jumps = append(jumps, [2]uintptr{entry, simNoErrorEntry()})
	}
	for _, f := range jumps {
		if err := redirect(f[0], f[1]); err != nil {
			return fmt.Errorf("detrt: redirect system calls and the clock to the simulation: %w", err)
		}
	}
	return nil
}

// redirect replaces the beginning of a function by a jump to another function with the same parameters.
// It changes a copy of the page and then replaces the page, because other threads may be executing
// code in that page, and CPUs may have cached its instructions.
func redirect(from, to uintptr) error {
	const maxJumpSize = 8
	pageStart := from &^ (pageSize - 1)
	size := int(from+maxJumpSize-pageStart+pageSize-1) &^ (pageSize - 1)
	patched, err := syscall.Mmap(-1, 0, size, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_PRIVATE|syscall.MAP_ANON)
	if err != nil {
		return err
	}
	copy(patched, unsafe.Slice(*(**byte)(unsafe.Pointer(&pageStart)), size))
	copy(patched[from-pageStart:], jump(from, to))
	if err := syscall.Mprotect(patched, syscall.PROT_READ|syscall.PROT_EXEC); err != nil {
		return err
	}
	const mayMove, fixed = 1, 2 // flags of mremap, which the x/sys of a program under test may lack
	_, _, errno := syscall.Syscall6(syscall.SYS_MREMAP, uintptr(unsafe.Pointer(&patched[0])), uintptr(size),
		uintptr(size), mayMove|fixed, pageStart, 0)
	if errno != 0 {
		return errno
	}
	return nil
}

// jump returns the machine code of a relative jump.
func jump(from, to uintptr) []byte {
	if runtime.GOARCH == "arm64" { // B
		const opcode, mask = 0b000101 << 26, 1<<26 - 1
		return binary.LittleEndian.AppendUint32(nil, opcode|uint32(int(to-from)/4)&mask)
	}
	const opcode, size = 0xe9, 5 // JMP
	return binary.LittleEndian.AppendUint32([]byte{opcode}, uint32(to-from-size))
}
