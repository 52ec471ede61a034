package detrt

import "tribune/sim/detrt/overlay"

var go127 = release{language: "go1.27", newest: "go1.27.5", patches: []overlay.Patch{{
	Name: "portable-hash",
	Why:  "the hash function depends on the CPU's features, and map order on the hash function",
	File: "internal/runtime/maps/runtime_alg.go",
	Old:  "	// Install AES hash algorithms if the instructions needed are present.\n",
	New: `	if true {
		return
	}
`,
}, {
	Name: "identity-hash",
	Why: "maps hash pointers and channels, also inside interfaces, by address, which depends on all earlier " +
		"allocations and garbage collections",
	File: "internal/runtime/maps/runtime_hash64.go",
	Old: `func memHash64Fallback(k uint64, seed uintptr) uintptr {
	a := uintptr(k)
`,
	New: `//go:linkname simIdentity runtime.simIdentity
func simIdentity(v uintptr) uintptr

func memHash64Fallback(k uint64, seed uintptr) uintptr {
	a := simIdentity(uintptr(k))
`,
}, {
	Name: "call-clock-decl",
	Why:  "see call-clock; golang.org/x/sys/unix also calls this function",
	File: "syscall/syscall_linux_amd64.go",
	Old:  "//go:noescape\n//go:linkname gettimeofday\nfunc gettimeofday(tv *Timeval) (err Errno)\n",
	New:  "// gettimeofday is in tribune_sim.go\n",
}, {
	Name:  "point-atomic-names",
	Why:   "point-atomic-functions gives these functions other link names",
	File:  "sync/atomic/doc.go",
	Old:   "//go:linknamestd ",
	New:   "// ",
	Times: 3,
}}}
