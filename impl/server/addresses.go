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
// them runs on a copy of the other's data directory: a cloned machine, or a backup in the wrong
// place. Both could vote under that ID, but their logs differ. So the book keeps the address that
// it knew first.
type addressBook struct {
	log *slog.Logger

	mu     sync.Mutex
	byID   map[string]addressEntry
	copies map[string]bool // addresses of copies that were logged
}

// addressEntry is the address and state of a server.
type addressEntry struct {
	address string
	alive   bool
	old     bool // runs release 0.1.0
}

// begin adds the addresses from the raft group.
func (b *addressBook) begin(group []consensus.Server) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.byID = map[string]addressEntry{}
	for _, m := range group {
		b.byID[m.ID] = addressEntry{address: m.Address}
	}
}

// write records the servers' current addresses, and returns the servers without copies.
func (b *addressBook) write(servers []gossip.Server) []gossip.Server {
	b.mu.Lock()
	defer b.mu.Unlock()
	byID := map[string]addressEntry{}
	for _, s := range servers {
		here := addressEntry{s.Address, s.Status == gossip.StatusAlive, s.Old}
		// A renamed server is listed twice for a while.
		if known, twice := byID[s.ID]; !twice || here.alive && (!known.alive || b.byID[s.ID].address == s.Address) {
			byID[s.ID] = here
		}
	}
	b.byID = byID
	return slices.DeleteFunc(servers, func(s gossip.Server) bool {
		isCopy := s.Status == gossip.StatusAlive && byID[s.ID].address != s.Address
		if isCopy {
			b.logDuplicate(s.ID, s.Address)
		}
		return isCopy
	})
}

// logDuplicate logs a copy, once.
func (b *addressBook) logDuplicate(id, address string) {
	if b.copies[address+id] {
		return
	}
	if b.copies == nil {
		b.copies = map[string]bool{}
	}
	b.copies[address+id] = true
	b.log.Error("two servers have the same node ID; the second is refused. If it has moved, it is accepted in a "+
		"few seconds. If it runs on a copy of the other's data directory, stop it and start it with an empty one",
		"id", id, "server", b.byID[id].address, "refused", address)
}

// find returns the address of a server's port, "" if unknown.
func (b *addressBook) find(id string) string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.byID[id].address
}

// old reports whether a server at an IP address runs release 0.1.0; without an address, whether any server does.
// (Connections may come from another address than the advertised one.)
func (b *addressBook) old(at netip.Addr) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, p := range b.byID {
		if here, err := netip.ParseAddrPort(p.address); p.old && err == nil && (!at.IsValid() || here.Addr() == at) {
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
	return copied(id, known.address, address)
}

// copied returns the error for a refused server.
func copied(id, address, refused string) error {
	return fmt.Errorf("conflicting node ID %s: the server at %s has it, so the one at %s runs on a copy of its "+
		"data directory; start that one with an empty data directory", id, address, refused)
}
