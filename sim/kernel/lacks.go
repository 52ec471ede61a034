package kernel

import (
	"fmt"
	"runtime"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"tribune/sim/detrt"
)

// A lack is a feature that most real machines offer to an ordinary user, and the simulated one does not. A call that
// asks for it fails as on a kernel without it, so that the program uses its fallback. If the program has none, it fails
// here and nowhere else, so Effects.Lacks is told.
//
// A missing system call is a lack too, and has the name of that call.
type lack string

const (
	extendedAttributes lack = "extended attributes"
	temporaryFiles     lack = "O_TMPFILE"
	allocationModes    lack = "optional modes of fallocate"
	renameModes        lack = "optional flags of renameat2"
	transferFlags      lack = "optional flags of preadv2 and pwritev2"
	packetPipes        lack = "pipes with O_DIRECT"
	splicing           lack = "splice and tee"
	holesInMappings    lack = "MADV_REMOVE"
	remapWithoutUnmap  lack = "MREMAP_DONTUNMAP"
	fcntlCommands      lack = "an optional command of fcntl"
	ioctlRequests      lack = "an optional request of ioctl"
	prctlOptions       lack = "an optional part of prctl"

	multicast       lack = "multicast"
	fastOpen        lack = "MSG_FASTOPEN"
	socketOptions   lack = "an optional socket option"
	multipathTCP    lack = "Multipath TCP"
	pingSockets     lack = "ICMP sockets"
	socketProtocols lack = "an optional protocol of sockets"
	socketTypes     lack = "an optional type of sockets"
	socketFamilies  lack = "an optional address family"
)

// errno returns the error of a kernel that has the lack.
func (l lack) errno() syscall.Errno {
	switch l {
	case extendedAttributes, temporaryFiles, allocationModes, transferFlags, holesInMappings, fastOpen:
		return unix.EOPNOTSUPP
	case renameModes, packetPipes, splicing, remapWithoutUnmap, fcntlCommands, prctlOptions:
		return unix.EINVAL
	case ioctlRequests:
		return unix.ENOTTY
	case multicast, socketOptions:
		return unix.ENOPROTOOPT
	case pingSockets:
		return unix.EACCES // as if the user were not in net.ipv4.ping_group_range
	case multipathTCP, socketProtocols:
		return unix.EPROTONOSUPPORT
	case socketTypes:
		return unix.ESOCKTNOSUPPORT
	case socketFamilies:
		return unix.EAFNOSUPPORT
	}
	return unix.ENOSYS
}

// ErrorOf returns the error that a program has got for a feature that was passed to Effects.Lacks.
func ErrorOf(feature string) syscall.Errno {
	name, _, _ := strings.Cut(feature, " (") // see reportVariant
	return lack(name).errno()
}

// report passes a lack to Effects.Lacks, and returns its error.
func (p *Process) report(l lack) syscall.Errno {
	if p.Lacks != nil {
		p.Lacks(string(l))
	}
	return l.errno()
}

// reportVariant is report for a lack that stands for many features. It says in parentheses which one was asked for.
func (p *Process) reportVariant(l lack, format string, args ...any) syscall.Errno {
	if p.Lacks != nil {
		p.Lacks(fmt.Sprintf("%s (%s)", l, fmt.Sprintf(format, args...)))
	}
	return l.errno()
}

// reportUnlessProbe is report for a feature that the standard library tries on its own and does not need, as io.Copy
// tries sendfile. Only a program that asks for it by itself may depend on it.
func (p *Process) reportUnlessProbe(l lack) syscall.Errno {
	if p.Lacks == nil || isCallOfStandardLibrary() {
		return l.errno()
	}
	return p.report(l)
}

// isCallOfStandardLibrary reports whether package os or net has made the system call that is being handled, either
// directly or through its internal packages.
func isCallOfStandardLibrary() bool {
	var pcs [32]uintptr
	frames := runtime.CallersFrames(pcs[:runtime.Callers(0, pcs[:])])
	isBeyondKernel := false
	for more := true; more; {
		var f runtime.Frame
		f, more = frames.Next()
		isBeyondKernel = isBeyondKernel || f.Function == syscallEntry
		if pkg := PackageOf(f.Function); isBeyondKernel && pkg != "syscall" {
			return pkg == "os" || pkg == "net" || strings.HasPrefix(pkg, "internal/")
		}
	}
	return false
}

// notImplemented fails like a kernel that does not have the call.
func notImplemented(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	return 0, p.reportUnlessProbe(lack(callName(c.Number)))
}

// unsupportedSplice fails as Linux does for files that do not support splice.
func unsupportedSplice(p *Process, _ detrt.Call) (uintptr, syscall.Errno) {
	return 0, p.reportUnlessProbe(splicing)
}
