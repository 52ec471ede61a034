package host

import (
	"context"
	"io"
	"io/fs"
	"net"
	"net/netip"
	"net/url"

	"tribune/impl/base/system"
)

// Host is the machine that a program runs on.
type Host interface {
	// Hostname returns the machine's name.
	Hostname() (string, error)
	// Network returns the machine's network.
	Network() Network
	// FS returns the machine's file system.
	FS() FS
	// Exec returns the machine's command runner.
	Exec() Exec
}

// Exec runs commands.
type Exec interface {
	// Run runs a command and returns its exit status. Background processes of the command continue;
	// their output is discarded soon after it exits, unless it goes to an *os.File. If the context ends first,
	// Run stops the command as described at Command.Grace, and returns an error that wraps the context's cause.
	// If the command ends on its own within its grace period, Run returns its status. Run also returns an error
	// if the command could not be started or died of a signal.
	Run(ctx context.Context, c Command) (status int, err error)
}

// Command is a command to run.
type Command = system.Command

// Network opens sockets. Socket errors are those of package net, such as a *net.OpError that wraps a syscall
// error (ECONNREFUSED, ECONNRESET, EADDRINUSE, ...), or a deadline error for which net.Error.Timeout
// returns true.
type Network interface {
	// Listen accepts connections on address, "HOST:PORT" with an IP or empty host;
	// port 0 picks a free one. The network is "tcp".
	Listen(ctx context.Context, network, address string) (net.Listener, error)
	// ListenUnix accepts connections on a Unix socket, a file at path. It replaces an existing socket.
	// The simulator's implementation returns an error.
	ListenUnix(path string, o Owner) (net.Listener, error)
	// ListenPacket receives datagrams on address. The network is "udp".
	ListenPacket(ctx context.Context, network, address string) (net.PacketConn, error)
	// Dial opens a stream ("tcp") or a connected datagram socket ("udp") to address; the context
	// bounds the time to connect. A real machine also has "unixgram", with the path of a socket.
	Dial(ctx context.Context, network, address string) (net.Conn, error)
	// LookupHost resolves a name to IP addresses in text form, sorted.
	LookupHost(ctx context.Context, name string) ([]string, error)
	// Addrs lists the unicast addresses of the machine's active interfaces, except loopback and
	// link-local ones.
	Addrs() ([]netip.Addr, error)
	// Proxy returns the proxy for a URL according to the machine's environment (HTTP_PROXY,
	// HTTPS_PROXY, NO_PROXY), or nil for a direct connection.
	Proxy(to *url.URL) (*url.URL, error)
	// Expand replaces the templates in text, such as {{ GetInterfaceIP "eth0" }}, by data of
	// the machine's interfaces, in the language of github.com/hashicorp/go-sockaddr/template.
	// A template for a missing interface expands to the empty string.
	// The simulator's implementation rejects templates.
	Expand(text string) (string, error)
}

// Owner holds a file's owner and permissions.
type Owner = system.Owner

// FS is a file system. Paths are slash separated, as package path joins them. Errors satisfy
// errors.Is with fs.ErrNotExist, fs.ErrExist, fs.ErrPermission, syscall.ENOSPC or syscall.EIO if
// that is the cause.
type FS interface {
	// OpenFile opens name with the flags of package os (O_RDONLY, O_WRONLY, O_RDWR,
	// O_CREATE, O_EXCL, O_TRUNC, O_APPEND).
	OpenFile(name string, flag int, perm fs.FileMode) (File, error)
	// MkdirAll creates a directory and its missing parents.
	MkdirAll(name string, perm fs.FileMode) error
	// ReadDir lists a directory sorted by name.
	ReadDir(name string) ([]fs.DirEntry, error)
	// Stat describes a file or a directory.
	Stat(name string) (fs.FileInfo, error)
	// Rename moves a file or directory. It replaces a file that already exists at newName.
	Rename(oldName, newName string) error
	// Remove deletes a file or an empty directory.
	Remove(name string) error
	// RemoveAll deletes a tree; a missing one is not an error.
	RemoveAll(name string) error
	// SyncDir makes the names in a directory durable.
	SyncDir(name string) error
	// Lock takes an exclusive lock named by a file, held until Close or until the process ends for
	// any reason. If the lock is taken, Lock returns an error at once.
	Lock(name string) (io.Closer, error)
}

// File is an open file.
type File interface {
	io.Reader
	io.Writer
	io.ReaderAt
	io.WriterAt
	io.Seeker
	io.Closer
	// Name returns the path that was used to open the file.
	Name() string
	// Stat describes the file.
	Stat() (fs.FileInfo, error)
	// Sync makes the file's bytes and its length durable.
	Sync() error
	// Truncate sets the file's length; added bytes are zero.
	Truncate(size int64) error
}
