package detrt

import (
	_ "embed"

	"tribune/sim/detrt/overlay"
)

//go:embed runtime_race.go.txt
var runtimeRace string

// processRaces has the patches that make the race detector check each simulated process separately. They take
// effect only if processes have their own package-level variables (SetVariables).
var processRaces = []overlay.Patch{{
	Name: "race-processes",
	Why:  "the functions that the other patches for the race detector call",
	File: "runtime/tribune_race.go",
	New:  runtimeRace,
}, {
	Name: "race-processes-off",
	Why:  "builds without -race call some of those functions too, and need stubs",
	File: "runtime/tribune_race0.go",
	New: `//go:build !race

package runtime

func simRaceVars()      {}
func simRaceSwap()      {}
func simRaceHide() bool { return false }
func simRaceShow(bool)  {}

func racefuncenter(uintptr) {}
func racefuncexit()         {}
`,
}, {
	Name:  "race-locks",
	Why:   "a package-level lock has the same address in all processes, so the detector would treat all copies as one",
	File:  "runtime/race.go",
	Old:   "racectx, uintptr(addr), 0, 0)\n",
	New:   "racectx, simRaceAlias(addr), 0, 0)\n",
	Times: 5,
}, {
	Name: "race-remote-read",
	Why: "the detector orders a read system call after all earlier write system calls of its process. Computation " +
		"takes no virtual time, so request handlers rarely overlap, and it would miss races between them",
	File: "syscall/syscall_unix.go",
	Old: `	n, err = read(fd, p)
	if race.Enabled {
		if n > 0 {
			race.WriteRange(unsafe.Pointer(&p[0]), n)
		}
		if err == nil {
`,
	New: `	n, err = read(fd, p)
	if race.Enabled {
		if n > 0 {
			race.WriteRange(unsafe.Pointer(&p[0]), n)
		}
		if err == nil && !simRemote(fd) {
`,
}, {
	Name: "race-access-amd64",
	Why:  whyRaceAccess,
	File: "runtime/race_amd64.s",
	Old:  "TEXT	racecalladdr<>(SB), NOSPLIT, $0-0\n",
	New: `// SIM_ALIAS sets R13 to simRaceAlias(addr), or jumps to other if addr is not a package-level variable,
// or to shared if all processes share that variable.
#define SIM_ALIAS(addr, other, shared) \
	MOVQ	addr, R13 \
	SUBQ	runtime·simRace+simRaceTable_start(SB), R13 \
	CMPQ	R13, runtime·simRace+simRaceTable_size(SB) \
	JAE	other \
	SHLQ	$2, R13 \
	ADDQ	runtime·simRace+simRaceTable_offsets(SB), R13 \
	MOVL	(R13), R13 \
	TESTL	R13, R13 \
	JEQ	shared \
	ADDQ	runtime·simRace+simRaceTable_base(SB), R13

TEXT	racecalladdr<>(SB), NOSPLIT, $0-0
	CMPQ	runtime·simRace+simRaceTable_offsets(SB), $0
	JEQ	simnoalias
	CMPQ	g_simNode(R14), $0
	JEQ	ret
	CMPL	g_simHoldDepth(R14), $0
	JNE	ret
	CMPB	runtime·simRace+simRaceTable_initializing(SB), $0
	JNE	ret
	SIM_ALIAS(RARG1, simnoalias, ret)
	MOVQ	R13, RARG1
simnoalias:
`,
}, {
	Name: "race-atomic-amd64",
	Why:  whyRaceAtomic,
	File: "runtime/race_amd64.s",
	Old:  "racecallatomic_ok:\n",
	New: `racecallatomic_ok:
	SIM_ALIAS(R12, simnoalias, simnoalias)
	MOVQ	R13, 16(SP)
	ANDQ	$~7, R13
	MOVQ	R12, BX
	ANDQ	$~7, BX	// the word of the variable
	MOVQ	(BX), R15	// its old value
	MOVQ	R15, (R13)
	MOVQ	g_racectx(R14), RARG0
	MOVQ	8(SP), RARG1
	MOVQ	(SP), RARG2
	LEAQ	16(SP), RARG3
	CALL	racecall<>(SB)
	MOVQ	16(SP), R13
	ANDQ	$~7, R13
	XORQ	(R13), R15	// the bits that changed
	JEQ	simdone
	LOCK
	XORQ	R15, (BX)	// another thread may use the rest of the word
simdone:
	RET
simnoalias:
`,
}, {
	Name: "race-access-arm64",
	Why:  whyRaceAccess,
	File: "runtime/race_arm64.s",
	Old:  "TEXT	racecalladdr<>(SB), NOSPLIT, $0-0\n	load_g\n",
	New: `// SIM_ALIAS sets R13 to simRaceAlias(addr), or jumps to other if addr is not a package-level variable,
// or to shared if all processes share that variable. It clobbers R10.
#define SIM_ALIAS(addr, other, shared) \
	MOVD	runtime·simRace+simRaceTable_start(SB), R10 \
	SUB	R10, addr, R13 \
	MOVD	runtime·simRace+simRaceTable_size(SB), R10 \
	CMP	R10, R13 \
	BHS	other \
	MOVD	runtime·simRace+simRaceTable_offsets(SB), R10 \
	MOVWU	(R10)(R13<<2), R13 \
	CBZ	R13, shared \
	MOVD	runtime·simRace+simRaceTable_base(SB), R10 \
	ADD	R10, R13

TEXT	racecalladdr<>(SB), NOSPLIT, $0-0
	load_g
	MOVD	runtime·simRace+simRaceTable_offsets(SB), R10
	CBZ	R10, simnoalias
	MOVD	g_simNode(g), R10
	CBZ	R10, ret
	MOVW	g_simHoldDepth(g), R10
	CBNZ	R10, ret
	MOVBU	runtime·simRace+simRaceTable_initializing(SB), R10
	CBNZ	R10, ret
	SIM_ALIAS(R1, simnoalias, ret)
	MOVD	R13, R1
simnoalias:
`,
}, {
	Name: "race-atomic-arm64",
	Why:  whyRaceAtomic,
	File: "runtime/race_arm64.s",
	Old:  "racecallatomic_ok:\n",
	New: `racecallatomic_ok:
	SIM_ALIAS(R3, simnoalias, simnoalias)
	MOVD	R13, 40(RSP)
	AND	$~7, R13
	AND	$~7, R3, R21	// the word of the variable
	MOVD	(R21), R22	// its old value
	MOVD	R22, (R13)
	load_g
	MOVD	g_racectx(g), R0
	MOVD	16(RSP), R1
	MOVD	R9, R2
	ADD	$40, RSP, R3
	BL	racecall<>(SB)
	MOVD	40(RSP), R13
	AND	$~7, R13
	MOVD	(R13), R13
	EOR	R13, R22	// the bits that changed
	CBZ	R22, simdone
simretry:
	LDAXR	(R21), R13	// another thread may use the rest of the word
	EOR	R22, R13
	STLXR	R13, (R21), R10
	CBNZ	R10, simretry
simdone:
	RET
simnoalias:
`,
}}

const (
	whyRaceAccess = "processes would race with each other for their package-level variables, and with the simulator, " +
		"whose locks are hidden"
	whyRaceAtomic = "an atomic store of one process would overwrite the ordering established by another's store. " +
		"The detector does the operation itself, so the value goes to the process's copy and back"
)
