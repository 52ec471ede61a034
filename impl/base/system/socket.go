package system

import (
	"io/fs"
	"net"
	"os"
	"os/user"
	"strconv"
)

// Owner holds a file's owner and permissions; empty fields keep the system's defaults.
type Owner struct {
	User, Group string // names or numeric IDs
	Mode        string // octal, such as 0770
}

// ListenUnix listens on a Unix stream socket at path. It replaces an existing socket, even one that
// another process still listens on, and an empty directory, which Docker creates if it is to mount a missing socket.
func ListenUnix(path string, o Owner) (net.Listener, error) {
	if info, err := os.Lstat(path); err == nil && info.Mode()&(fs.ModeSocket|fs.ModeDir) != 0 {
		if err := os.Remove(path); err != nil {
			return nil, err
		}
	}
	l, err := net.Listen("unix", path)
	if err != nil {
		return nil, err
	}
	if err := o.apply(path); err != nil {
		_ = l.Close() // the other error is more useful
		return nil, err
	}
	return l, nil
}

// apply sets a file's owner and permissions.
func (o Owner) apply(path string) error {
	numericID := func(name string, lookup func(string) (string, error)) (int, error) {
		if name == "" {
			return -1, nil // unchanged
		}
		if n, err := strconv.Atoi(name); err == nil {
			return n, nil
		}
		id, err := lookup(name)
		if err != nil {
			return 0, err
		}
		return strconv.Atoi(id)
	}
	uid, err := numericID(o.User, func(name string) (string, error) {
		u, err := user.Lookup(name)
		if err != nil {
			return "", err
		}
		return u.Uid, nil
	})
	if err != nil {
		return err
	}
	gid, err := numericID(o.Group, func(name string) (string, error) {
		g, err := user.LookupGroup(name)
		if err != nil {
			return "", err
		}
		return g.Gid, nil
	})
	if err != nil {
		return err
	}
	if uid >= 0 || gid >= 0 {
		if err := os.Chown(path, uid, gid); err != nil {
			return err
		}
	}
	if o.Mode == "" {
		return nil
	}
	mode, err := strconv.ParseUint(o.Mode, 8, 12)
	if err != nil {
		return err
	}
	return os.Chmod(path, fs.FileMode(mode))
}
