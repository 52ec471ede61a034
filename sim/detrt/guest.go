package detrt

import (
	_ "embed"
	"time"

	"tribune/sim/detrt/overlay"
)

//go:embed runtime_guest.go.txt
var runtimeGuest string

//go:embed runtime_pace.go.txt
var runtimePace string

//go:embed runtime_busy.go.txt
var runtimeBusy string

// guest has the patches for a program that was not written for the simulator, such as the test binary of any package.
var guest = []overlay.Patch{{
	Name: "guest",
	Why:  "the functions behind Host and Notice",
	File: "runtime/tribune_guest.go",
	New:  runtimeGuest,
}, {
	Name: "pace",
	Why:  "the functions behind SetPace",
	File: "runtime/tribune_pace.go",
	New:  runtimePace,
}, {
	Name: "busy",
	Why:  "the functions behind OnBusy",
	File: "runtime/tribune_busy.go",
	New:  runtimeBusy,
}, {
	Name: "guest-main",
	Why:  "func main would run outside the simulation",
	File: "runtime/proc.go",
	Old:  "	fn := main_main ",
	New:  "	if simGuest.host != nil {\n		simGuest.host(main_main)\n	}\n	fn := main_main ",
}, {
	Name: "guest-cgo",
	Why:  "C code reaches the real machine unnoticed",
	File: "runtime/cgocall.go",
	Old:  "func cgocall(fn, arg unsafe.Pointer) int32 {\n",
	New:  "func cgocall(fn, arg unsafe.Pointer) int32 {\n	if simGuest.notice != nil {\n		simNotify(\"cgo\")\n	}\n",
}}

// StandardRoots lists the directories of GOROOT/src, each between two commas.
const StandardRoots = ",archive,arena,bufio,bytes,cmd,cmp,compress,container,context,crypto,database,debug,embed," +
	"encoding,errors,expvar,flag,fmt,go,hash,html,image,index,internal,io,iter,log,maps,math,mime,net,os,path,plugin," +
	"reflect,regexp,runtime,simd,slices,sort,strconv,strings,structs,sync,syscall,testing,text,time,unicode,unique," +
	"unsafe,uuid,vendor,weak,"

// EagerRoots names a variable for the linker. If it is set to StandardRoots, only simulated processes initialize
// the packages outside GOROOT.
const EagerRoots = "runtime.simEagerRoots"

// Pace makes computation take virtual time.
type Pace struct {
	Seed uint64
	// Step is the longest time that a node takes for a scheduling point (see Schedule) or for reading the clock.
	// It must be less than a second. If it is 0, only busy loops take time, and the other fields have no effect.
	Step time.Duration
	// At one in StallEvery scheduling points, a goroutine stops for up to MaxStall, as when its thread loses the
	// processor. 0: never.
	StallEvery int
	MaxStall   time.Duration
	// A goroutine is late at one in LateEvery points that the program's own code reaches for the first time, and
	// less often at later visits or while nothing else happens; 0: never. In any period these delays add up to at most
	// LateBudget and an eighth of the period.
	LateEvery           int
	MaxLate, LateBudget time.Duration
	// LateStart raises that chance to a half at the first operation of a goroutine, even if the Schedule has no point there.
	LateStart bool
	// Timers lets a timer that is due preempt at a scheduling point. Otherwise it fires at the end of the turn.
	Timers bool
}
