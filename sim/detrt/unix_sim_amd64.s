//go:build tribune_sim

#include "textflag.h"

// func unixNoError() (raw, plain, replacement uintptr)
TEXT ·unixNoError(SB),NOSPLIT,$0-24
	MOVQ	$golang·org∕x∕sys∕unix·RawSyscallNoError(SB), AX
	MOVQ	AX, raw+0(FP)
	MOVQ	$golang·org∕x∕sys∕unix·SyscallNoError(SB), AX
	MOVQ	AX, plain+8(FP)
	MOVQ	$syscall·simSyscallNoError(SB), AX
	MOVQ	AX, replacement+16(FP)
	RET
