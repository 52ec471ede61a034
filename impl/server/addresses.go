package server

import (
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"sync"

	"tribune/impl/consensus"
	"tribune/impl/gossip"
)

// addressBook holds the addresses of servers, as known from gossip. Raft uses it for every
// connection, even before gossip has started.
//
// A server ID belongs to one address. If live servers at two addresses have the same ID, one of
// them usually runs on a copy of the other's data directory: a cloned machine, or a backup restored on the wrong
// one. Both servers could vote under that ID with different logs, so the book keeps the address that it saw first.
type addressBook struct {
	log *slog.Logger

	mu     sync.Mutex
	byID   map[string]addressEntry
	logged map[string]bool // duplicates that have been logged, keyed by address+ID
}

// addressEntry is the address and state of a server.
type addressEntry struct {
	address    string
	alive      bool
	legacy     bool // runs release 0.1.0
	noID       bool // runs a release without cluster IDs
	electsLate bool // runs a release without early elections
}

// init resets the book to the addresses in the raft group.
func (b *addressBook) init(group []consensus.Server) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.byID = map[string]addressEntry{}
	for _, m := range group {
		b.byID[m.ID] = addressEntry{address: m.Address}
	}
}

// update records the servers' current addresses, and returns servers without the live duplicates of an ID.
func (b *addressBook) update(servers []gossip.Server) []gossip.Server {
	b.mu.Lock()
	defer b.mu.Unlock()
	byID := map[string]addressEntry{}
	for _, s := range servers {
		entry := addressEntry{s.Address, s.Status == gossip.StatusAlive, s.Old, !s.Identifies, !s.ElectsEarly}
		// A renamed server is listed twice for a while.
		if known, listed := byID[s.ID]; !listed || entry.alive && (!known.alive || b.byID[s.ID].address == s.Address) {
			byID[s.ID] = entry
		}
	}
	b.byID = byID
	return slices.DeleteFunc(servers, func(s gossip.Server) bool {
		isDuplicate := s.Status == gossip.StatusAlive && byID[s.ID].address != s.Address
		if isDuplicate {
			b.logDuplicate(s.ID, s.Address)
		}
		return isDuplicate
	})
}

// logDuplicate logs a server with a duplicate ID, once per ID and address.
func (b *addressBook) logDuplicate(id, address string) {
	if b.logged[address+id] {
		return
	}
	if b.logged == nil {
		b.logged = map[string]bool{}
	}
	b.logged[address+id] = true
	b.log.Error("two servers have the same node ID; the second is refused. If it has moved, it is accepted in a "+
		"few seconds. If it runs on a copy of the other's data directory, stop it and start it with an empty one",
		"id", id, "server", b.byID[id].address, "refused", address)
}

// lookup returns the host:port of the server with an ID, or "" if it is unknown.
func (b *addressBook) lookup(id string) string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.byID[id].address
}

// predatesClusterIDs reports whether the server with an ID is alive, and runs a release without cluster IDs.
func (b *addressBook) predatesClusterIDs(id string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.byID[id].alive && b.byID[id].noID
}

// predatesEarlyElections reports whether the server with an ID is known to run a release without early elections.
func (b *addressBook) predatesEarlyElections(id string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.byID[id].electsLate
}

// hasLegacy reports whether the server at ip runs release 0.1.0. For the zero ip it reports whether any
// server does.
func (b *addressBook) hasLegacy(ip netip.Addr) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, entry := range b.byID {
		addrPort, err := netip.ParseAddrPort(entry.address)
		if entry.legacy && err == nil && (!ip.IsValid() || addrPort.Addr() == ip) {
			return true
		}
	}
	return false
}

// admit returns an error if a live server at another address has the ID.
func (b *addressBook) admit(id, address string) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	known := b.byID[id]
	if !known.alive || known.address == address {
		return nil
	}
	b.logDuplicate(id, address)
	return errDuplicateID(id, known.address, address)
}

// errDuplicateID returns the error for a refused server.
func errDuplicateID(id, address, refused string) error {
	return fmt.Errorf("conflicting node ID %s: the server at %s has it, so the one at %s is refused; if that one "+
		"runs on a copy of the other's data directory, start it with an empty data directory", id, address, refused)
}
