package host

import (
	"context"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"

	"tribune/impl/base/system"
)

// Shell returns the arguments to run a line in the machine's shell.
func Shell(line string) []string { return system.Shell(line) }

// Real returns the machine of this process.
func Real() Host { return realHost{} }

type realHost struct{}

func (realHost) Hostname() (string, error) { return os.Hostname() }
func (realHost) Network() Network          { return realNetwork{} }
func (realHost) FS() FS                    { return realFS{} }
func (realHost) Exec() Exec                { return realExec{} }

type realExec struct{}

func (realExec) Run(ctx context.Context, c Command) (int, error) { return system.Run(ctx, c) }

type realNetwork struct{}

func (realNetwork) Listen(ctx context.Context, network, address string) (net.Listener, error) {
	var c net.ListenConfig
	return c.Listen(ctx, network, address)
}

func (realNetwork) ListenPacket(ctx context.Context, _, address string) (net.PacketConn, error) {
	return system.ListenPacket(ctx, address)
}

func (realNetwork) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	return system.Dial(ctx, network, address)
}

func (realNetwork) LookupHost(ctx context.Context, name string) ([]string, error) {
	return system.LookupHost(ctx, name)
}

func (realNetwork) ListenUnix(path string, o Owner) (net.Listener, error) {
	return system.ListenUnix(path, o)
}
func (realNetwork) Addrs() ([]netip.Addr, error)        { return system.Addrs() }
func (realNetwork) Proxy(to *url.URL) (*url.URL, error) { return system.Proxy(&http.Request{URL: to}) }
func (realNetwork) Expand(text string) (string, error)  { return system.Expand(text) }

type realFS struct{}

func (realFS) OpenFile(name string, flag int, perm fs.FileMode) (File, error) {
	f, err := os.OpenFile(name, flag, perm)
	if err != nil {
		return nil, err // returning f would wrap a nil *os.File in a non-nil interface
	}
	return f, nil
}

func (realFS) MkdirAll(name string, perm fs.FileMode) error { return os.MkdirAll(name, perm) }
func (realFS) ReadDir(name string) ([]fs.DirEntry, error)   { return os.ReadDir(name) }
func (realFS) Stat(name string) (fs.FileInfo, error)        { return os.Stat(name) }
func (realFS) Rename(oldName, newName string) error         { return system.Rename(oldName, newName) }
func (realFS) Remove(name string) error                     { return os.Remove(name) }
func (realFS) RemoveAll(name string) error                  { return os.RemoveAll(name) }
func (realFS) SyncDir(name string) error                    { return system.SyncDir(name) }
func (realFS) Lock(name string) (io.Closer, error)          { return system.Lock(name) }
