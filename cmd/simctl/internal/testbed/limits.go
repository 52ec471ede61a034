package testbed

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"path"
	"runtime"
	"slices"
	"strings"
	"syscall"

	"tribune/sim"
	"tribune/sim/detrt"
	"tribune/sim/kernel"
	"tribune/sim/simdisk"
	"tribune/sim/trace"
)

// This file notices what a test needs beyond the simulated machine.

// refuse ends the run.
func (r *run) refuse(what string) {
	if !r.exited {
		r.result.Refused, r.result.RefusedIn = what, detrt.Label()
	}
	r.finish()
}

// A Lack is something that a test did not get, but may not need.
type Lack struct {
	Kind LackKind
	Name string // of the host, file, function or feature
	Test string // the test or subtest whose goroutine asked for it, if known
}

// LackKind classifies a Lack.
type LackKind int

// The kinds of Lack.
const (
	OutsideHost LackKind = iota
	SystemFile
	MemStats
	Feature // of the kernel, such as multicast
)

// String describes the lack as a predicate of the test.
func (l Lack) String() string {
	switch l.Kind {
	case OutsideHost:
		return "needs the outside host " + l.Name
	case SystemFile:
		return "needs the file " + l.Name
	case Feature:
		return "needs " + l.Name
	}
	return "calls " + l.Name + ", which here returns zeros"
}

// lack reports a Lack at its place in the output.
func (r *run) lack(kind LackKind, name string) {
	if l := (Lack{kind, name, detrt.Label()}); l != r.lastLack {
		r.lastLack = l
		detrt.OutOfBand(func() { writeLine(fmt.Sprintf(LackLine, l.Kind, l.Name, l.Test)) })
	}
}

// lackFile reports a missing file, unless the real machine lacks it too. The numbers of processes and descriptors
// differ there.
func (r *run) lackFile(name string) {
	if r.spec.provides(name) {
		return
	}
	numbered := strings.HasPrefix(name, "/proc/") || strings.HasPrefix(name, "/dev/fd/")
	if numbered && strings.ContainsAny(name, "0123456789") || syscall.Access(name, syscall.F_OK) == nil {
		r.lack(SystemFile, name)
	}
}

// provides reports whether a name is in a directory that the machine has copied, or has emptied on purpose. A file that is
// missing there is the test's own business: it has removed the file, or has yet to create it.
func (s Spec) provides(name string) bool {
	contains := func(dir string) bool { return strings.HasPrefix(name+"/", path.Clean(dir)+"/") }
	return contains("/tmp") || slices.ContainsFunc(s.Empty, contains) || slices.ContainsFunc(s.Mirrors, contains)
}

// refuseCall ends the run at a system call that is not simulated.
func (r *run) refuseCall(err error) {
	var call *kernel.Refusal
	if !errors.As(err, &call) {
		r.refuse(err.Error())
	}
	what := fmt.Sprintf("calls %s, and %s", call.Call, call.Instead)
	if strings.HasPrefix(call.Call, "command ") {
		what = "runs the " + call.Call
	}
	if len(call.Callers) > 0 {
		what += " (" + path.Base(call.Callers[0].Place) + ")"
	}
	r.refuse(what)
}

// notice is the function for detrt.Notice. Package gotest patches the functions of package testing to call it,
// some with the name of a test after their own.
func (r *run) notice(call string) {
	switch function, test, _ := strings.Cut(call, " "); function {
	case "testing.tRunner":
		r.lastLack = Lack{}
		if !strings.Contains(test, "/") {
			r.began = r.world.Now()
		}
	case "testing.Fail":
		if r.result.FailedAt == 0 && test != "" { // tests of assertions let a T without a name fail
			detrt.EndRecording()
			r.result.FailedAt = r.world.Now()
			r.world.Recordf(trace.Check, Node, "", "the test fails")
			writeLine(FailureLine + " " + test)
		}
	case "cgo":
		name, _, _ := strings.Cut(caller().Function, "._C")
		r.refuse("calls C code (cgo) in " + name)
	case "testing.AllocsPerRun", "testing.Benchmark":
		r.refuse("measures with " + function)
	case "runtime.SetCPUProfileRate":
		r.refuse("uses the CPU profiler")
	case "runtime.StartTrace":
		r.refuse("uses the execution tracer")
	case "runtime.goroutineLeakGC":
		r.refuse("uses the profile of leaked goroutines")
	case "runtime.GC":
		r.world.After(0, detrt.Collect)
	case "runtime.ReadMemStats", "runtime/metrics.Read", "runtime/debug.ReadGCStats", "runtime.ThreadCreateProfile":
		if !r.gotZeros { // libraries poll them
			r.gotZeros = true
			r.lack(MemStats, function)
		}
	}
}

// caller returns the innermost caller outside GOROOT, which holds the simulator too.
func caller() runtime.Frame {
	pcs := make([]uintptr, 32)
	for frames := runtime.CallersFrames(pcs[:runtime.Callers(0, pcs)]); ; {
		f, more := frames.Next()
		root, _, nested := strings.Cut(f.Function, "/")
		if !nested {
			root, _, _ = strings.Cut(root, ".")
		}
		if !more || !strings.Contains(detrt.StandardRoots, ","+root+",") {
			return f
		}
	}
}

// watchForOutsideHosts notices the addresses and names of other machines. It adds a name server that knows no names.
func (r *run) watchForOutsideHosts(machine *sim.Node) {
	const address = "10.255.255.253"
	r.world.Net().OnUnknownAddress(func(to netip.AddrPort) { r.lack(OutsideHost, to.String()) })
	view := simdisk.ViewOf(machine.Disk())
	server := r.world.AddNode(sim.NodeConfig{Name: "nameserver", Addrs: []netip.Addr{netip.MustParseAddr(address)}})
	conn, err := server.Stack().ListenPacket(context.Background(), "udp", ":53")
	err = errors.Join(err, view.ProvideFile("/etc/nsswitch.conf", []byte("hosts: files dns\n")),
		view.ProvideFile("/etc/resolv.conf", []byte("nameserver "+address+"\n")))
	if err != nil {
		r.refuse(fmt.Sprintf("set up the name server: %v", err))
	}
	r.world.Go(func() { r.serveNames(conn) })
}

// serveNames answers all DNS queries with NXDOMAIN, until the process ends.
func (r *run) serveNames(conn net.PacketConn) {
	for b := make([]byte, 1500); ; {
		n, from, err := conn.ReadFrom(b)
		if err != nil {
			return
		}
		if name, response := nameError(b[:n]); response != nil {
			r.lack(OutsideHost, name)
			_, _ = conn.WriteTo(response, from) // the client retries
		}
	}
}

// nameError returns the name in a DNS query, and the response NXDOMAIN (RFC 1035, section 4.1). The response is nil
// for a malformed query.
func nameError(query []byte) (name string, response []byte) {
	const headerSize, typeAndClassSize = 12, 4
	var labels []string
	end := headerSize
	for end < len(query) && query[end] != 0 && end+1+int(query[end]) <= len(query) {
		labels = append(labels, string(query[end+1:][:query[end]]))
		end += 1 + int(query[end])
	}
	if end += 1 + typeAndClassSize; end > len(query) {
		return "", nil
	}
	header := []byte{query[0], query[1], 0x81, 0x83, 0, 1, 0, 0, 0, 0, 0, 0} // the ID, the flags, one question
	return strings.Join(labels, "."), append(header, query[headerSize:end]...)
}
