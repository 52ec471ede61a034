package gossip_test

import (
	"net/netip"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/gossip"
)

// The members of the pools in this file.
const (
	theServer = 1
	theLeaver = 2
	thePeer   = 3
)

const incarnationFile = peersFile + ".incarnation"

// joinDelivery is the time within which the target of a join has merged it: much less than a round of gossip.
const joinDelivery = 20 * time.Millisecond

// startInRole starts theServer or a client agent.
func (w *world) startInRole(i int, s gossip.Settings) {
	w.Helper()
	port := ""
	if i == theServer {
		port = "8300"
	}
	w.tags = gossip.Tags("dc1", name(i), "1.0.0", netip.AddrPortFrom(addr(i), 8301), port)
	w.startWith(i, s)
}

// startAroundServer starts theServer, and n-1 client agents that join it.
func (w *world) startAroundServer(n int, s gossip.Settings) {
	w.Helper()
	w.startInRole(theServer, s)
	for i := theServer + 1; i <= n; i++ {
		w.startInRole(i, s)
		w.join(i, theServer)
	}
}

// listsAsAlive reports whether an agent lists another as alive.
func (w *world) listsAsAlive(observer, subject int) bool {
	return slices.ContainsFunc(w.pool(observer).Members(), func(m api.Member) bool {
		return m.Name == name(subject) && m.Status == gossip.StatusAlive
	})
}

// leaveAndClose makes an agent leave, and closes its pool.
func (w *world) leaveAndClose(i int) {
	w.Helper()
	if err := w.pool(i).Leave(); err != nil {
		w.Fatalf("%s: Leave() = %v, want nil", name(i), err)
	}
	w.close(i)
}

// returnThrough starts theLeaver again, and joins it to a member.
func (w *world) returnThrough(member int) {
	w.Helper()
	w.startInRole(theLeaver, gossip.Settings{})
	w.join(theLeaver, member)
	time.Sleep(joinDelivery)
}

// TestLeaveBypassesTheQueue has a pool that neither gossips nor probes, so no queued message is ever sent.
func TestLeaveBypassesTheQueue(t *testing.T) {
	inWorld(t, func(w *world) {
		const (
			members = 12 // more than the recipients that are chosen at random
			poll    = 10 * time.Millisecond
		)
		mute := gossip.Settings{Timing: gossip.Timing{GossipInterval: time.Hour, ProbeInterval: time.Hour}}
		w.startAroundServer(members, mute)
		w.join(theLeaver, theServer) // to learn of the later members

		leaver := w.pool(theLeaver)
		var leave sync.WaitGroup
		defer leave.Wait()
		leave.Go(func() {
			if err := leaver.Leave(); err != nil {
				w.Errorf("Leave() = %v, want nil", err)
			}
		})
		status := func() int { return w.pool(theServer).Members()[theLeaver-1].Status }
		time.Sleep(joinDelivery)
		if got := status(); got != gossip.StatusLeaving {
			w.Errorf("%v after Leave() began, the server lists the status %d, want leaving", joinDelivery, got)
		}

		for leaver.Members()[theLeaver-1].Status != gossip.StatusLeft {
			time.Sleep(poll)
		}
		time.Sleep(900 * time.Millisecond)
		if got := status(); got != gossip.StatusLeaving {
			w.Errorf("0.9s after the leave, the server lists the status %d, want leaving: only serf's message has arrived", got)
		}
		time.Sleep(200 * time.Millisecond)
		if got := status(); got != gossip.StatusLeft {
			w.Errorf("1.1s after the leave, the server lists the status %d, want left", got)
		}
	})
}

func TestFirstJoinAfterALeaveCounts(t *testing.T) {
	inWorld(t, func(w *world) {
		w.startAroundServer(2, gossip.Settings{})
		for n := 1; n <= 3; n++ {
			time.Sleep(5 * time.Second)
			w.leaveAndClose(theLeaver)
			w.returnThrough(theServer)
			if !w.listsAsAlive(theServer, theLeaver) {
				w.Errorf("after leave %d and a join, the server lists %q, want the agent alive", n, w.view(theServer))
			}
		}
	})
}

// TestReturnThroughAStranger joins a member that does not know the agent's last run, and so prompts no refutation.
func TestReturnThroughAStranger(t *testing.T) {
	inWorld(t, func(w *world) {
		w.startAroundServer(2, gossip.Settings{})
		time.Sleep(5 * time.Second)
		w.leaveAndClose(theLeaver)

		w.startInRole(thePeer, gossip.Settings{})
		w.returnThrough(thePeer)
		w.join(thePeer, theServer)
		time.Sleep(joinDelivery)
		w.wantView(theServer, alive(theServer, theLeaver, thePeer))
	})
}

// TestIncarnationOutlastsACrash checks that a start does not use up the saved number.
func TestIncarnationOutlastsACrash(t *testing.T) {
	inWorld(t, func(w *world) {
		w.startAroundServer(2, gossip.Settings{})
		time.Sleep(5 * time.Second)
		w.leaveAndClose(theLeaver)

		w.startInRole(theLeaver, gossip.Settings{})
		w.close(theLeaver)
		w.returnThrough(theServer)
		w.wantView(theServer, alive(theServer, theLeaver))
	})
}

func TestBadIncarnationFileStopsNothing(t *testing.T) {
	write := func(text string) func() error {
		return func() error { return os.WriteFile(incarnationFile, []byte(text), 0o600) }
	}
	for _, c := range []struct {
		name   string
		damage func() error
	}{
		{"empty", write("")},
		{"no number", write("\x00\xff")},
		{"about to wrap around", write("4294967294")},
		{"neither readable nor writable", func() error { return os.MkdirAll(incarnationFile+"/sub", 0o700) }},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.startInRole(theServer, gossip.Settings{})
				w.machine(theLeaver).Enter()
				if err := c.damage(); err != nil {
					w.Fatal(err)
				}
				w.returnThrough(theServer)
				w.leaveAndClose(theLeaver)
				w.wantView(theServer, "node01:alive node02:left")

				w.returnThrough(theServer)
				time.Sleep(5 * time.Second)
				w.wantView(theServer, alive(theServer, theLeaver))
			})
		})
	}
}
