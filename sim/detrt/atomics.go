package detrt

import (
	"fmt"
	"strings"

	"tribune/sim/detrt/overlay"
)

// NoIntrinsics is a flag of the compiler. The functions of package sync/atomic are scheduling points only in packages
// that are compiled with it, or with -race; its types need neither. The standard library must not get the flag.
const NoIntrinsics = "-d=ssa/intrinsics/off"

// atomicPoints returns the patches that add a scheduling point before each atomic operation.
func atomicPoints() []overlay.Patch {
	const why = "no schedule would run another goroutine between two atomic operations"
	return []overlay.Patch{{
		Name: "point-atomic-functions",
		Why:  why,
		File: "sync/atomic/tribune.go",
		New:  atomicPrelude + atomicWrappers(),
	}, {
		Name:  "point-atomic",
		Why:   why,
		File:  "sync/atomic/type.go",
		Old:   "(&x.v",
		New:   "(simAt(&x.v)",
		Times: 43,
	}, {
		Name:  "point-atomic-value",
		Why:   why,
		File:  "sync/atomic/value.go",
		Old:   "(unsafe.Pointer(v))",
		New:   "(unsafe.Pointer(simAt(v)))",
		Times: 4,
	}, {
		Name:  "point-atomic-not-rwmutex",
		Why:   "these operations are no points, and finding that out each time is slow",
		File:  "sync/rwmutex.go",
		Old:   "rw.readerCount.Add(",
		New:   "atomic.AddInt32((*int32)(unsafe.Pointer(&rw.readerCount)), ",
		Times: 4,
	}, {
		Name: "no-intrinsics",
		Why:  "calls of this intrinsic are inlined into packages that are compiled with NoIntrinsics",
		File: "crypto/internal/constanttime/constant_time.go",
		Old:  `panic("unreachable; must be intrinsicified")`,
		New:  "if b {\n		return 1\n	}\n	return 0",
	}}
}

const atomicPrelude = `package atomic

import "unsafe"

//go:linkname simAtomics runtime.simAtomics
var simAtomics bool

//go:linkname simBeforeAtomic runtime.simBeforeAtomic
func simBeforeAtomic(object uintptr)

//go:linkname simEnterAtomic runtime.simEnterAtomic
func simEnterAtomic(object uintptr)

//go:linkname simLeaveAtomic runtime.simLeaveAtomic
func simLeaveAtomic()

func simAt[T any](p *T) *T {
	if simAtomics {
		simBeforeAtomic(uintptr(unsafe.Pointer(p)))
	}
	return p
}
`

// atomicWrappers returns a wrapper for each function of package sync/atomic. The functions are in assembly, so their
// Go names are linked to the wrappers, and their symbols get other Go names.
func atomicWrappers() string {
	const wrapper = `
//go:linkname %[1]s sync/atomic.sim%[1]s

//go:linkname raw%[1]s sync/atomic.%[1]s
//go:noescape
func raw%[1]s%[2]s

//go:linkname sim%[1]s
func sim%[1]s%[2]s {
	simEnterAtomic(uintptr(unsafe.Pointer(addr)))
	%[3]s
	simLeaveAtomic()
	return
}
`
	operations := []struct {
		name, signature, call string
		arithmetic            bool
	}{
		{"Load", "(addr *T) (val T)", "val = F(addr)", false},
		{"Store", "(addr *T, val T)", "F(addr, val)", false},
		{"Swap", "(addr *T, new T) (old T)", "old = F(addr, new)", false},
		{"CompareAndSwap", "(addr *T, old, new T) (swapped bool)", "swapped = F(addr, old, new)", false},
		{"Add", "(addr *T, delta T) (new T)", "new = F(addr, delta)", true},
		{"And", "(addr *T, mask T) (old T)", "old = F(addr, mask)", true},
		{"Or", "(addr *T, mask T) (old T)", "old = F(addr, mask)", true},
	}
	var b strings.Builder
	for _, op := range operations {
		for _, suffix := range []string{"Int32", "Int64", "Uint32", "Uint64", "Uintptr", "Pointer"} {
			name, typ := op.name+suffix, strings.ToLower(suffix)
			if suffix == "Pointer" {
				if op.arithmetic {
					continue
				}
				typ = "unsafe.Pointer"
			}
			fmt.Fprintf(&b, wrapper, name, strings.ReplaceAll(op.signature, "T", typ), strings.ReplaceAll(op.call, "F", "raw"+name))
		}
	}
	return b.String()
}
