package gossip_test

import (
	"net/netip"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/gossip"
	"tribune/impl/host"
)

func TestReconnectAfterTotalOutage(t *testing.T) {
	for _, order := range [][]int{{1, 2, 3, 4, 5}, {5, 4, 3, 2, 1}, {3, 1, 5, 2, 4}} {
		inWorld(t, func(w *world) {
			w.startJoined(5)
			time.Sleep(10 * time.Second)
			for i := 1; i <= 5; i++ {
				w.close(i)
			}
			time.Sleep(time.Hour)
			for _, i := range order {
				w.start(i)
				time.Sleep(10 * time.Second)
			}
			for i := 1; i <= 5; i++ {
				w.wantView(i, alive(1, 2, 3, 4, 5))
			}
		})
	}
}

func TestSeparateHalvesMerge(t *testing.T) {
	inWorld(t, func(w *world) {
		w.startJoined(4)
		time.Sleep(10 * time.Second)
		for i := 1; i <= 4; i++ {
			w.close(i)
		}
		// Agents 1 and 2 run and restart twice without agents 3 and 4, whose addresses they must keep.
		for range 2 {
			w.machine(3).Cut()
			w.start(1)
			w.start(2)
			time.Sleep(3 * time.Minute)
			w.wantView(1, alive(1, 2))
			w.close(1)
			w.close(2)
		}
		w.start(1)
		w.start(2)
		time.Sleep(time.Minute)
		w.start(3)
		time.Sleep(time.Minute)
		w.wantView(3, alive(3))
		w.machine(3).Heal()
		w.start(4)
		time.Sleep(2 * time.Minute)
		for i := 1; i <= 4; i++ {
			w.wantView(i, alive(1, 2, 3, 4))
		}
	})
}

func TestFailedMemberIsSaved(t *testing.T) {
	inWorld(t, func(w *world) {
		w.start(1)
		w.start(2)
		w.join(1, 2)
		time.Sleep(5 * time.Second)
		w.close(2)
		time.Sleep(time.Minute)
		w.wantView(1, alive(1)+" node02:failed")
		w.close(1)
		w.start(1)
		time.Sleep(time.Minute)
		if err := w.machine(2).Disk().RemoveAll(peersFile); err != nil { // agent 2 forgets agent 1
			w.Fatal(err)
		}
		w.start(2)
		time.Sleep(time.Minute)
		w.wantView(1, alive(1, 2))
	})
}

func TestCorruptPeersFile(t *testing.T) {
	for _, content := range []string{"", "{", `["nowhere"]`, "[1]", "\x00\xff"} {
		inWorld(t, func(w *world) {
			if err := host.ReplaceFile(w.machine(1).Disk(), peersFile, []byte(content)); err != nil {
				w.Fatal(err)
			}
			w.start(1)
			w.start(2)
			w.join(1, 2)
			time.Sleep(5 * time.Second)
			w.wantView(1, alive(1, 2))
			w.close(1)
			w.start(1)
			time.Sleep(5 * time.Second)
			w.wantView(1, alive(1, 2))
		})
	}
}

func TestCloseDuringDial(t *testing.T) {
	inWorld(t, func(w *world) {
		w.start(1)
		w.start(2)
		w.join(1, 2)
		time.Sleep(5 * time.Second)
		w.close(1)
		w.machine(2).Cut()
		w.start(1)
		time.Sleep(time.Second)
		start := time.Now()
		w.close(1)
		if took := time.Since(start); took > time.Second {
			w.Errorf("Close() took %v, want at most 1s", took)
		}
		w.machine(2).Heal()
	})
}

func TestCloseDuringJoinOfUnresponsiveMember(t *testing.T) {
	inWorld(t, func(w *world) {
		unresponsive, err := w.machine(2).Stack().Listen(w.Context(), "tcp", "10.0.0.2:8301")
		if err != nil {
			w.Fatal(err)
		}
		defer func() { _ = unresponsive.Close() }()
		if err := host.ReplaceFile(w.machine(1).Disk(), peersFile, []byte(`["10.0.0.2:8301"]`)); err != nil {
			w.Fatal(err)
		}
		w.start(1)
		if _, err := unresponsive.Accept(); err != nil {
			w.Fatal(err)
		}
		start := time.Now()
		w.close(1)
		if took := time.Since(start); took > time.Second {
			w.Errorf("Close() took %v, want at most 1s", took)
		}
	})
}

func FuzzPeersFile(f *testing.F) {
	f.Add([]byte(`["10.0.0.1:8301","[fd00::1]:8301"]`))
	f.Add([]byte(`[""]`))
	f.Fuzz(func(t *testing.T, b []byte) {
		addresses, err := gossip.ParsePeers(b)
		if err != nil {
			return
		}
		for _, a := range addresses {
			if _, err := netip.ParseAddrPort(a); err != nil {
				t.Errorf("ParsePeers(%q) returned the invalid address %q, want an error", b, a)
			}
		}
	})
}

// Agents repeat their join message after they start (see Pool.announce). That must not make them drop user events.
func TestRepeatedAnnouncementLosesNoEvent(t *testing.T) {
	inWorld(t, func(w *world) {
		got := map[int]chan api.RawEvent{}
		for i := 1; i <= 3; i++ {
			got[i] = make(chan api.RawEvent, 100)
			w.events = got[i]
			w.start(i)
		}
		w.join(2, 1)
		w.join(3, 1)
		fired := 0
		for range 5 {
			for i := 1; i <= 3; i++ {
				time.Sleep(20 * time.Second)
				if err := w.pool(i).Fire("event", []byte{byte(fired)}); err != nil {
					w.Error(err)
				}
				fired++
			}
		}
		time.Sleep(10 * time.Second)
		for i := 1; i <= 3; i++ {
			if len(got[i]) != fired {
				w.Errorf("%s received %d events, want %d", name(i), len(got[i]), fired)
			}
		}
	})
}
