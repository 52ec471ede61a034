package kernel

import (
	"context"
	"io"
	"slices"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"

	"tribune/impl/host"
	"tribune/sim/detrt"
)

// command is a child process of the node's process. Machine.Commands simulates it.
type command struct {
	cancel context.CancelFunc // called for each signal that is delivered
	kill   func()             // called for SIGKILL
	done   chan struct{}
	status syscall.WaitStatus

	groupSignaled chan struct{} // see GroupSignaled
}

// groupKey is the key of command.groupSignaled in the command's context.
type groupKey struct{}

// GroupSignaled returns a channel that is closed once the process group of a command has got a signal, so that the programs
// below a shell would have got it too. ctx is the context that Machine.Commands has received. Unlike ctx, the channel also
// shows a signal that is sent at the death of the command's parent.
func GroupSignaled(ctx context.Context) <-chan struct{} {
	signaled, _ := ctx.Value(groupKey{}).(chan struct{})
	return signaled
}

// signalGroup takes no lock, since a goroutine of a process that has ended may hold it forever.
func (c *command) signalGroup() {
	select {
	case <-c.groupSignaled:
	default:
		close(c.groupSignaled)
	}
}

// spawn starts a command. The first signal cancels its context. SIGKILL also closes the channel
// host.Command.Hurry, which tells the command to end at once.
func spawn(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	if p.Commands == nil && !p.Strict {
		return 0, unix.ENOENT
	}
	file, args, attr := c.Command()
	l, err := p.resolve(p.dir, file, follow)
	if err == 0 {
		_, _, err = p.lookup(l.name)
	}
	if err != 0 {
		return 0, err
	}
	if p.Commands == nil {
		return 0, p.unsupportedFeature(c, "commands")
	}
	var stdio [3]stdioFile
	for i := range stdio {
		if i >= len(attr.Files) {
			continue
		}
		if d := p.descriptors.get(int(attr.Files[i])); d != nil {
			d.refs++
			stdio[i].d = &descriptor{description: d.description}
		}
	}
	groupSignaled := make(chan struct{})
	ctx, cancel := context.WithCancel(context.WithValue(context.Background(), groupKey{}, groupSignaled))
	killed := make(chan struct{})
	cmd := &command{cancel: cancel, kill: sync.OnceFunc(func() { close(killed) }), done: make(chan struct{}),
		groupSignaled: groupSignaled}
	childPID := pid + 1 + len(p.commands)
	p.commands[childPID] = cmd
	h := host.Command{Args: slices.Clone(args), Env: slices.Clone(attr.Env), Stdin: stdio[0], Stdout: stdio[1],
		Stderr: stdio[2], Hurry: killed}
	go func() {
		status, err := p.Commands(ctx, h)
		cmd.status = syscall.WaitStatus(status << 8)
		if err != nil {
			cmd.status = syscall.WaitStatus(unix.SIGKILL)
		}
		for _, s := range stdio {
			if s.d != nil {
				_ = p.release(s.d.description) // the command has ended
			}
		}
		close(cmd.done)
	}()
	return uintptr(childPID), 0
}

// stdioFile is the standard input, output or error of a command: a copy of a descriptor.
type stdioFile struct{ d *descriptor }

// Read implements io.Reader.
func (s stdioFile) Read(b []byte) (int, error) {
	if s.d == nil {
		return 0, io.EOF
	}
	n, err := s.blocking().readFrom(b)
	switch {
	case err != 0:
		return n, err
	case n == 0 && len(b) > 0:
		return 0, io.EOF
	}
	return n, nil
}

// Write implements io.Writer.
func (s stdioFile) Write(b []byte) (int, error) {
	if s.d == nil {
		return len(b), nil
	}
	if n, err := s.blocking().writeTo(b); err != 0 {
		return n, err
	}
	return len(b), nil
}

// blocking returns a copy of the descriptor in blocking mode, because the process may have changed
// the mode.
func (s stdioFile) blocking() *descriptor {
	d := *s.d.description
	d.flags &^= unix.O_NONBLOCK
	return &descriptor{description: &d}
}

// hasChildren reports whether the process has started a command that it has not yet waited for.
func (p *Process) hasChildren() bool {
	for child := range len(p.commands) {
		if p.commands[pid+1+child] != nil {
			return true
		}
	}
	return false
}

func wait4(p *Process, c detrt.Call) (uintptr, syscall.Errno) {
	childPID := int(int32(c.Args[0]))
	if childPID <= 0 && p.hasChildren() {
		return 0, p.unsupportedFeature(c, "wait4 without the ID of a specific child process")
	}
	cmd := p.commands[childPID]
	if cmd == nil {
		return 0, unix.ECHILD
	}
	if c.Args[2]&unix.WNOHANG != 0 {
		select {
		case <-cmd.done:
		default:
			return 0, 0
		}
	}
	<-cmd.done
	if c.Args[1] != 0 {
		put(c, 1, uint32(cmd.status))
	}
	if c.Args[3] != 0 {
		put(c, 3, unix.Rusage{})
	}
	p.commands[childPID] = nil // a process can wait for a command only once
	return uintptr(childPID), 0
}
