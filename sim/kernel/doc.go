// Package kernel simulates the operating system of a machine for one process: files on the
// machine's disk, sockets on its network, pipes, commands, signals.
//
// The patched runtime (package detrt) passes it the system calls of a node's goroutines, so
// packages net and os, and everything built on them, work unchanged. The errors are those of Linux:
// the tests of package sim run the same programs and random calls on this kernel and on Linux.
//
// No call goes to the real machine, which would make runs nondeterministic and bypass the injected faults. For a call,
// flag or option that is not simulated, the first of these rules applies:
//
//  1. If it only tunes performance, it is accepted without an effect.
//  2. If a real kernel may lack it, it gets the error of such a kernel. So does one that Linux 6.1 does not know.
//     Effects.Lacks is told, unless the call fails on most real machines too.
//  3. Otherwise going on could give a wrong verdict. The run ends with a [Refusal], which names the symbol and the caller.
//
// The files:
//
//   - table.go: the function that handles each call; flags.go: the flags that it takes.
//   - lacks.go, refusal.go, calls.go, callnames_*.go: the error for a call that is not simulated.
//   - descriptor.go, data.go, vectored.go, fcntl.go, stat.go: descriptors, reads, writes and metadata; poll.go: waiting.
//   - epoll.go, pollable.go, eventfd.go: for programs with their own event loop.
//   - path.go, names.go, attributes.go, xattr.go, file.go, sync.go, directory.go, lock.go, permission.go: the disk.
//   - memory.go, pagecache.go: memory mappings.
//   - inotify.go: notifications about changes on the disk.
//   - synthetic.go: files that the kernel generates.
//   - socket.go, message.go, ancillary.go, options.go: sockets; inet.go, local.go, netlink.go: their address families.
//   - process.go, clock.go, limits.go, pipe.go, command.go: the process, and the commands that it starts.
//   - tuning.go: settings of the process that have no effect; retries.go: the delay of calls that keep failing.
//
// docs/reference/kernel.md lists what is simulated.
//
// There are no mutexes. Only one goroutine in a kernel runs at a time, and others run only while it
// waits.
//
// This part may import the parts of sim from simnet to detrt, in the order of ARCHITECTURE.md.
package kernel
