package detrt

import "tribune/sim/detrt/overlay"

var go126 = release{language: "go1.26", newest: "go1.26.8", patches: []overlay.Patch{{
	Name: "portable-hash",
	Why:  "the hash function depends on the CPU's features, and map order on the hash function",
	File: "runtime/alg.go",
	Old:  "	// Install AES hash algorithms if the instructions needed are present.\n",
	New: `	for i := range hashkey {
		hashkey[i] = uintptr(bootstrapRand())
	}
	if true {
		return
	}
`,
}, {
	Name: "identity-hash",
	Why: "maps hash pointers and channels, also inside interfaces, by address, which depends on all earlier " +
		"allocations and garbage collections",
	File: "runtime/hash64.go",
	Old: `	a := r8(p)
	return mix(m5^8`,
	New: `	a := simIdentity(r8(p))
	return mix(m5^8`,
}, {
	Name: "call-clock-decl",
	Why:  "see call-clock; golang.org/x/sys/unix also calls this function",
	File: "syscall/syscall_linux_amd64.go",
	Old:  "//go:noescape\nfunc gettimeofday(tv *Timeval) (err Errno)\n",
	New:  "// gettimeofday is in tribune_sim.go\n",
}, {
	Name: "old-timers",
	Why:  "see OldTimers",
	File: "time/sleep.go",
	Old:  "func syncTimer(c chan Time) unsafe.Pointer {\n",
	New: `var simOldTimers string

//go:linkname simKernelNode runtime.simKernelNode
func simKernelNode() unsafe.Pointer

func syncTimer(c chan Time) unsafe.Pointer {
	if simOldTimers != "" && simKernelNode() != nil && asynctimerchan.Value() == "" {
		return nil
	}
`,
}}}
