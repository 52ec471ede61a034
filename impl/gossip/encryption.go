package gossip

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"

	"github.com/hashicorp/memberlist"

	"tribune/impl/gossip/keyring"
)

// Encryption holds the settings of encrypted gossip. The zero value turns it off.
type Encryption struct {
	Key string // base64; the first key of a new keyring
	Dir string // existing directory of the keyring files; empty: keys are kept in memory

	// AcceptPlaintext and SendPlaintext are meant for rolling out encryption on a running cluster.
	AcceptPlaintext bool
	SendPlaintext   bool
}

// The keyring files have Consul's names.
const (
	lanKeyringFile = "local.keyring"
	wanKeyringFile = "remote.keyring"
)

// openKeyring returns the keyring of a pool, or nil if its gossip is not encrypted.
func openKeyring(c Config) (*keyring.Keyring, error) {
	e := c.Encryption
	var initial [][]byte
	if e.Key != "" {
		key, err := keyring.ParseKey(e.Key)
		if err != nil {
			return nil, fmt.Errorf("encrypt: %w", err)
		}
		initial = [][]byte{key}
	}
	if e.Dir == "" {
		return keyring.Open("", initial)
	}
	file := filepath.Join(e.Dir, lanKeyringFile)
	if c.WAN {
		// Keys are rotated in all pools together, so the LAN keyring is at least as current as the configured key.
		lan, err := keyring.ReadFile(file)
		if err != nil {
			return nil, err
		}
		if lan != nil {
			initial = lan
		}
		return keyring.Open(filepath.Join(e.Dir, wanKeyringFile), initial)
	}
	ring, err := keyring.Open(file, initial)
	if ring != nil && initial != nil && !ring.Has(initial[0]) {
		c.Logger.Warn("ignoring the key in encrypt: the keyring file has other keys", "file", file)
	}
	return ring, err
}

// configure applies the settings and a keyring, which may be nil, to memberlist's configuration.
func (e Encryption) configure(c *memberlist.Config, ring *keyring.Keyring) {
	if ring == nil {
		return
	}
	c.Keyring = ring.Memberlist()
	c.GossipVerifyIncoming = !e.AcceptPlaintext
	c.GossipVerifyOutgoing = !e.SendPlaintext
}

// sendsEncrypted reports whether a member with these settings encrypts its messages.
func sendsEncrypted(c *memberlist.Config) bool {
	return c.EncryptionEnabled() && c.GossipVerifyOutgoing
}

// memberlist does not authenticate the version byte of an encrypted message. If that byte is changed
// from 1 to 0, memberlist strips nonexistent padding, and can panic on a short message. No member
// sends version 0, so the sockets of a pool that accepts only encrypted messages reject it.
const (
	paddedVersion       = 0
	streamVersionOffset = 5 // after the message's type and length; a stream has one message each way
)

var errPaddedVersion = errors.New("gossip message is not encrypted with a supported version")

type dialFunc = func(ctx context.Context, network, address string) (net.Conn, error)

// versionPacketConn drops packets with paddedVersion.
type versionPacketConn struct{ net.PacketConn }

func (c versionPacketConn) ReadFrom(b []byte) (int, net.Addr, error) {
	for {
		n, from, err := c.PacketConn.ReadFrom(b)
		if err != nil || n == 0 || b[0] != paddedVersion {
			return n, from, err
		}
	}
}

// versionConn rejects a stream whose message has paddedVersion.
type versionConn struct {
	net.Conn
	offset int   // bytes read
	err    error // set once the stream is rejected
}

func (c *versionConn) Read(b []byte) (int, error) {
	if c.err != nil {
		return 0, c.err
	}
	n, err := c.Conn.Read(b)
	if i := streamVersionOffset - c.offset; i >= 0 && i < n && b[i] == paddedVersion {
		c.err = errPaddedVersion
		return 0, c.err
	}
	c.offset += n
	return n, err
}

type versionListener struct{ net.Listener }

func (l versionListener) Accept() (net.Conn, error) { return newVersionConn(l.Listener.Accept()) }

func versionDialer(dial dialFunc) dialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		return newVersionConn(dial(ctx, network, address))
	}
}

func newVersionConn(c net.Conn, err error) (net.Conn, error) {
	if err != nil {
		return nil, err
	}
	return &versionConn{Conn: c}, nil
}
