//go:build tribune_sim

#include "textflag.h"

// func unixNoError() (raw, plain, replacement uintptr)
TEXT ·unixNoError(SB),NOSPLIT,$0-24
	MOVD	$golang·org∕x∕sys∕unix·RawSyscallNoError(SB), R0
	MOVD	R0, raw+0(FP)
	MOVD	$golang·org∕x∕sys∕unix·SyscallNoError(SB), R0
	MOVD	R0, plain+8(FP)
	MOVD	$syscall·simSyscallNoError(SB), R0
	MOVD	R0, replacement+16(FP)
	RET
