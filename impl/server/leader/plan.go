package leader

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"tribune/impl/api"
	"tribune/impl/consensus"
	"tribune/impl/gossip"
)

// serverHistory is what the leader records about the servers between syncs. It includes former servers,
// since gossip keeps no trace of removed members.
type serverHistory struct {
	reconnect time.Duration            // time after which gossip removes a failed member; 0: never
	known     map[string]gossip.Server // by ID
	missing   map[string]time.Time     // since when each server of the group that is not known has been missed, by ID
	failed    map[string]time.Time     // when each failed voter was first seen as failed, by ID
	caughtUp  map[string]time.Time     // since when each non-voter has been caught up, by ID
	lingering map[string]bool          // voters that have left but still respond, by ID
}

func newServerHistory() serverHistory {
	return serverHistory{
		known:    map[string]gossip.Server{},
		failed:   map[string]time.Time{},
		caughtUp: map[string]time.Time{},
	}
}

// size is the wanted size of the raft group.
type size struct {
	expect    int // intended number of voters; 0: no server is removed for having failed
	minVoters int // removing failed servers leaves at least this many voters (autopilot: min_quorum)
}

// minRemaining returns the number of voters that must remain when dead servers are removed without a replacement.
func (s size) minRemaining() int { return max(s.expect/2+1, s.minVoters) }

// largestExpect returns the largest bootstrap_expect of the leader and the live servers. The leader's own is not enough: a
// server that was added later, or that still has bootstrap in its file, would shrink the group while it leads.
func largestExpect(own int, seen []gossip.Server) int {
	largest := own
	for _, s := range seen {
		if s.Status == gossip.StatusAlive {
			largest = max(largest, s.Expect)
		}
	}
	return largest
}

// wantedSize returns the size for a bootstrap_expect. The intended number of voters is at least
// three, the fewest that tolerate a failure. Without CleanupDeadServers the size is zero.
func wantedSize(expect int, settings api.AutopilotConfig) size {
	if !settings.CleanupDeadServers {
		return size{}
	}
	return size{expect: max(expect, 3), minVoters: int(settings.MinQuorum)}
}

// deadAfter is the time after which a failed voter may be removed without a replacement: longer
// than a restart takes.
const deadAfter = 30 * time.Second

// change is one change to the raft group.
type change struct {
	server consensus.Server // to add, to update or to remove
	remove bool
	name   string // the server's node name
	reason string
}

// plan returns the changes that sync the raft group with gossip. A live server is in the group
// under its current address; one that left, or that gossip has removed during this term, is not.
// A failed voter stays, since it may return. It is removed when another server has replaced it, that is, when the
// group has more voters than both expect and minVoters. It is also removed together with a second one if the
// others can then tolerate one more failure (see removableDead). A failed non-voter is removed at once.
// If want is zero, no server is removed for having failed. The leader (self) is never removed. For servers that gossip
// has not listed during this term, see presumed.
//
// Except to free an address (see additions), no voter is removed if the rest would have no live majority: raft
// could not commit that change, and the leader would lose its leadership.
func (h *serverHistory) plan(group []consensus.Server, seen []gossip.Server, self string, want size,
	now time.Time) []change {
	byID := map[string]gossip.Server{}
	isAlive := map[string]bool{}
	for _, s := range seen {
		// A renamed server is listed twice for a while.
		if old, listed := byID[s.ID]; !listed || old.Status != gossip.StatusAlive {
			byID[s.ID] = s
		}
		isAlive[s.ID] = isAlive[s.ID] || s.Status == gossip.StatusAlive
	}
	maps.Copy(h.known, byID)
	for _, s := range h.presumed(group, now) {
		byID[s.ID] = s
	}
	plan := additions(group, seen, byID, self)
	group = slices.DeleteFunc(slices.Clone(group), func(m consensus.Server) bool {
		return slices.ContainsFunc(plan, func(c change) bool { return c.remove && c.server.ID == m.ID })
	})
	voters := 0
	alive := 0
	for _, m := range group {
		if m.Voter {
			voters++
			if isAlive[m.ID] || h.lingering[m.ID] {
				alive++
			}
		}
	}
	dead := h.removableDead(group, byID, want, now)
	for _, m := range group {
		s, present := byID[m.ID]
		othersAlive := alive
		if h.lingering[m.ID] {
			othersAlive--
		}
		reason := ""
		switch {
		case m.ID == self || isAlive[m.ID] || m.Voter && othersAlive < (voters-1)/2+1:
			continue
		case present && s.Status == gossip.StatusLeft:
			reason = "it left"
		case !present && h.known[m.ID].ID != "":
			s = h.known[m.ID]
			reason = "it is no longer a member"
		case present && s.Status == gossip.StatusFailed && want.expect > 0 && !m.Voter:
			reason = "it failed before it became a voter"
		case present && s.Status == gossip.StatusFailed && want.expect > 0 && voters > max(want.expect, want.minVoters):
			reason = "it failed, and the group is large enough without it"
		case slices.Contains(dead, m.ID) && voters > want.minRemaining(): // others may have been removed meanwhile
			reason = "it failed, and removing two failed voters lets the group tolerate one more failure"
		default:
			continue
		}
		plan = append(plan, change{server: m, remove: true, name: s.Name, reason: reason})
		if m.Voter {
			voters--
			alive = othersAlive
		}
	}
	return plan
}

// presumed returns the servers of the group that gossip has not listed for so long that they must be down. Gossip
// does not tell a server about members that failed before its start. Such a server counts as failed after
// deadAfterAbsence, and as having left when gossip would have removed it. presumed also updates h.missing.
func (h *serverHistory) presumed(group []consensus.Server, now time.Time) []gossip.Server {
	var down []gossip.Server
	previous := h.missing
	h.missing = map[string]time.Time{}
	for _, m := range group {
		if _, known := h.known[m.ID]; known {
			continue
		}
		h.missing[m.ID] = cmp.Or(previous[m.ID], now)
		absent := now.Sub(h.missing[m.ID])
		if absent < deadAfterAbsence {
			continue
		}
		s := gossip.Server{Name: "(unknown)", ID: m.ID, Address: m.Address, Status: gossip.StatusFailed}
		if h.reconnect > 0 && absent >= h.reconnect {
			s.Status = gossip.StatusLeft
		}
		down = append(down, s)
	}
	return down
}

// removableDead returns two voters that failed at least deadAfter ago, if the intended size is at least five
// and the remaining voters are at least a majority of that size, and at least minVoters. In a group of five, a
// third server may then fail without stopping writes. A single failed server stays: four servers tolerate no
// more failures than five of which one has failed. It also updates h.failed.
func (h *serverHistory) removableDead(group []consensus.Server, byID map[string]gossip.Server, want size,
	now time.Time) []string {
	var dead []string
	voters := 0
	previous := h.failed
	h.failed = map[string]time.Time{}
	for _, m := range group {
		if !m.Voter {
			continue
		}
		voters++
		if byID[m.ID].Status != gossip.StatusFailed {
			continue
		}
		since, known := previous[m.ID]
		if !known {
			since = now
		}
		h.failed[m.ID] = since
		if now.Sub(since) >= deadAfter {
			dead = append(dead, m.ID)
		}
	}
	if len(dead) < 2 || want.expect < 5 || voters-2 < want.minRemaining() {
		return nil
	}
	return dead[:2]
}

// additions returns the changes that add live servers under their addresses. No two servers of a
// group may have one address. So if the group lists a live server's address for another server that is not
// alive there, that other server is first given its new address. If it is down and a new server has taken its place, as
// after the loss of a disk, it is removed. Otherwise servers of the group have exchanged addresses. Each must keep its
// vote, which the majority may need, so the other server is given an alias.
func additions(group []consensus.Server, seen []gossip.Server, byID map[string]gossip.Server, self string) []change {
	var plan []change
	group = slices.Clone(group)
	find := func(f func(consensus.Server) bool) int { return slices.IndexFunc(group, f) }
	var live []gossip.Server
	for _, s := range seen {
		if s.Status == gossip.StatusAlive && byID[s.ID] == s {
			live = append(live, s)
		}
	}
	for progress := true; progress; {
		progress = false
		outdated := -1    // index in group of a server whose address now belongs to another
		replaced := false // it is down, and the other one is new
		for _, s := range live {
			i := find(func(m consensus.Server) bool { return m.ID == s.ID })
			if i >= 0 && group[i].Address == s.Address {
				continue
			}
			if holder := find(func(m consensus.Server) bool { return m.Address == s.Address }); holder >= 0 {
				h := byID[group[holder].ID]
				if h.Status != gossip.StatusAlive || h.Address != s.Address {
					outdated = holder
					replaced = i < 0 && h.Status != gossip.StatusAlive && group[holder].ID != self
				}
				continue
			}
			next := consensus.Server{ID: s.ID, Address: s.Address}
			if i >= 0 {
				next.Voter = group[i].Voter
				group = slices.Delete(group, i, i+1)
			}
			group = append(group, next)
			plan = append(plan, change{server: next, name: s.Name, reason: "it is alive"})
			progress = true
		}
		if progress || outdated < 0 {
			continue
		}
		m := group[outdated]
		if replaced {
			group = slices.Delete(group, outdated, outdated+1)
		} else {
			if byID[m.ID].Status == gossip.StatusAlive {
				m.Address = byID[m.ID].Address
			}
			m.Address = alias(m.Address, group)
			group[outdated] = m
		}
		plan = append(plan, change{server: m, remove: replaced, name: byID[m.ID].Name, reason: "another server has its address"})
		progress = true
	}
	return plan
}

// alias returns another spelling of an address, which no server of the group has: with zeros before the port.
func alias(address string, group []consensus.Server) string {
	port := strings.LastIndexByte(address, ':') + 1
	for {
		address = address[:port] + "0" + address[port:]
		if !slices.ContainsFunc(group, func(m consensus.Server) bool { return m.Address == address }) {
			return address
		}
	}
}

// disjoint reports whether two groups have no server in common; it returns false if either is empty.
func disjoint(a, b []consensus.Server) bool {
	for _, x := range a {
		for _, y := range b {
			if x.ID == y.ID {
				return false
			}
		}
	}
	return len(a) > 0 && len(b) > 0
}
