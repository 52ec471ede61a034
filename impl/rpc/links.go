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

// links holds a port's connections, oldest first.
type links struct {
	mu     sync.Mutex
	open   []*link
	muted  bool // refuse raft connections
	closed bool
}

// link is a connection owned by a port, which closes it unless its user does so first.
type link struct {
	net.Conn
	owner    *links
	peer     netip.Addr
	dialled  bool
	raft     bool                      // guarded by owner.mu
	lastRead atomic.Pointer[time.Time] // last successful read; for an incoming link, initially its accept time
	once     sync.Once
	closeErr error

	admission atomic.Pointer[admission] // nil until an incoming connection is admitted
}

// errTooMany means that a peer has reached the limit of its connections.
var errTooMany = errors.New("too many connections from this address")

// add registers an incoming connection. If its peer is at the limit, add closes the peer's longest idle
// connection and reports dropped, or returns errTooMany if none has been silent for maxSilence. It returns
// net.ErrClosed if the port is closed. On an error, add closes c.
func (s *links) add(c net.Conn, peer netip.Addr, limit int) (l *link, dropped bool, err error) {
	now := time.Now()
	l = &link{Conn: c, owner: s, peer: peer}
	l.lastRead.Store(&now)
	s.mu.Lock()
	idlest, n := s.longestIdle(peer)
	switch {
	case n >= limit && now.Sub(*idlest.lastRead.Load()) < maxSilence:
		err = errTooMany
	case !s.register(l):
		err = net.ErrClosed
	}
	s.mu.Unlock()
	if err != nil {
		_ = c.Close() // not in use yet
		return nil, false, err
	}
	if n >= limit {
		_ = idlest.Close() // silent for too long
		return l, true, nil
	}
	return l, false, nil
}

// longestIdle returns the incoming connection of a peer that has been silent for the longest time, and the number
// of the peer's incoming connections. The caller holds mu.
func (s *links) longestIdle(peer netip.Addr) (idlest *link, n int) {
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

// addDialled registers an outgoing raft connection. If raft is muted or the port is closed, it closes c and
// returns nil.
func (s *links) addDialled(c net.Conn) *link {
	l := &link{Conn: c, owner: s, dialled: true, raft: true}
	s.mu.Lock()
	ok := !s.muted && s.register(l)
	s.mu.Unlock()
	if !ok {
		_ = c.Close() // not in use yet
		return nil
	}
	return l
}

// register registers a link unless the port is closed. The caller holds mu.
func (s *links) register(l *link) bool {
	if !s.closed {
		s.open = append(s.open, l)
	}
	return !s.closed
}

// markRaft marks a link as raft's, and returns false if raft connections are refused.
func (s *links) markRaft(l *link) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	l.raft = !s.muted
	return l.raft
}

// mute closes raft's links and refuses new ones, until it is called with false.
func (s *links) mute(muted bool) {
	s.mu.Lock()
	s.muted = muted
	open := slices.Clone(s.open)
	open = slices.DeleteFunc(open, func(l *link) bool { return !muted || !l.raft })
	s.mu.Unlock()
	for _, l := range open {
		_ = l.Close() // raft gets an error
	}
}

func (s *links) list() []*link {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.open)
}

func (s *links) close() {
	s.mu.Lock()
	s.closed = true
	open := slices.Clone(s.open)
	s.mu.Unlock()
	for _, l := range open {
		_ = l.Close() // its user gets an error
	}
}

func (l *link) Read(b []byte) (int, error) {
	n, err := l.Conn.Read(b)
	if n > 0 {
		now := time.Now()
		l.lastRead.Store(&now)
	}
	return n, err
}

func (l *link) Close() error {
	l.once.Do(func() {
		l.closeErr = l.Conn.Close()
		l.owner.mu.Lock()
		defer l.owner.mu.Unlock()
		if i := slices.Index(l.owner.open, l); i >= 0 {
			l.owner.open = slices.Delete(l.owner.open, i, i+1)
		}
	})
	return l.closeErr
}
