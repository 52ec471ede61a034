package rpc

import (
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// maxPerPeer is the default limit on connections from one address. A further connection is refused,
// unless an existing one has been silent for maxSilence and can be closed in its place. So a peer that
// lost power without closing its connections can reconnect.
const maxPerPeer = 100

// maxSilence is the longest silence of a live gRPC connection. Idle raft connections may be silent for
// longer; raft replaces them if they are closed.
const maxSilence = keepaliveTime + keepaliveTimeout

// connSet holds a port's connections, oldest first.
type connSet struct {
	mu         sync.Mutex
	open       []*ownedConn
	refuseRaft bool
	closed     bool
}

// ownedConn is a connection owned by a port, which closes it unless its user does so first.
type ownedConn struct {
	net.Conn
	owner    *connSet
	peer     netip.Addr
	dialled  bool
	raft     bool                      // guarded by owner.mu
	lastRead atomic.Pointer[time.Time] // last successful read; if incoming, initially its accept time
	once     sync.Once
	closeErr error
	outbox   *connOutbox // nil if dialled

	admission atomic.Pointer[admission] // nil until an incoming connection is admitted
}

// errTooMany means that a peer has reached the limit of its connections.
var errTooMany = errors.New("too many connections from this address")

// add registers an incoming connection. If its peer is at the limit, add closes the peer's longest idle
// connection and reports dropped, or returns errTooMany if none has been silent for maxSilence. It returns
// net.ErrClosed if the port is closed. On an error, add closes c.
func (s *connSet) add(c net.Conn, peer netip.Addr, limit int) (oc *ownedConn, dropped bool, err error) {
	now := time.Now()
	oc = &ownedConn{Conn: c, owner: s, peer: peer, outbox: newConnOutbox()}
	oc.lastRead.Store(&now)
	s.mu.Lock()
	idlest, n := s.longestIdle(peer)
	switch {
	case n >= limit && now.Sub(*idlest.lastRead.Load()) < maxSilence:
		err = errTooMany
	case !s.register(oc):
		err = net.ErrClosed
	}
	s.mu.Unlock()
	if err != nil {
		_ = c.Close() // not in use yet
		return nil, false, err
	}
	if n >= limit {
		_ = idlest.Close() // silent for too long
		return oc, true, nil
	}
	return oc, false, nil
}

// longestIdle returns the incoming connection of a peer that has been silent for the longest time, and the number
// of the peer's incoming connections. The caller holds mu.
func (s *connSet) longestIdle(peer netip.Addr) (idlest *ownedConn, n int) {
	for _, o := range s.open {
		if o.peer != peer || o.dialled {
			continue
		}
		n++
		if idlest == nil || o.lastRead.Load().Before(*idlest.lastRead.Load()) {
			idlest = o
		}
	}
	return idlest, n
}

// addDialled registers an outgoing raft connection. If raft connections are refused or the port is closed, it
// closes c and returns nil.
func (s *connSet) addDialled(c net.Conn) *ownedConn {
	oc := &ownedConn{Conn: c, owner: s, dialled: true, raft: true}
	s.mu.Lock()
	ok := !s.refuseRaft && s.register(oc)
	s.mu.Unlock()
	if !ok {
		_ = c.Close() // not in use yet
		return nil
	}
	return oc
}

// register registers a connection unless the port is closed. The caller holds mu.
func (s *connSet) register(oc *ownedConn) bool {
	if !s.closed {
		s.open = append(s.open, oc)
	}
	return !s.closed
}

// markRaft marks a connection as raft's, and returns false if raft connections are refused.
func (s *connSet) markRaft(oc *ownedConn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	oc.raft = !s.refuseRaft
	return oc.raft
}

// setRefuseRaft closes raft's connections and refuses new ones, until it is called with false.
func (s *connSet) setRefuseRaft(refuse bool) {
	s.mu.Lock()
	s.refuseRaft = refuse
	toClose := slices.Clone(s.open)
	toClose = slices.DeleteFunc(toClose, func(oc *ownedConn) bool { return !refuse || !oc.raft })
	s.mu.Unlock()
	for _, oc := range toClose {
		_ = oc.Close() // raft gets an error
	}
}

func (s *connSet) list() []*ownedConn {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.open)
}

func (s *connSet) close() {
	s.mu.Lock()
	s.closed = true
	open := slices.Clone(s.open)
	s.mu.Unlock()
	for _, oc := range open {
		_ = oc.Close() // its user gets an error
	}
}

func (oc *ownedConn) Read(b []byte) (int, error) {
	n, err := oc.Conn.Read(b)
	if n > 0 {
		now := time.Now()
		oc.lastRead.Store(&now)
	}
	return n, err
}

func (oc *ownedConn) Close() error {
	oc.once.Do(func() {
		oc.closeErr = oc.Conn.Close()
		if oc.outbox != nil {
			oc.outbox.close()
		}
		oc.owner.mu.Lock()
		defer oc.owner.mu.Unlock()
		if i := slices.Index(oc.owner.open, oc); i >= 0 {
			oc.owner.open = slices.Delete(oc.owner.open, i, i+1)
		}
	})
	return oc.closeErr
}
