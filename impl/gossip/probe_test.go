package gossip_test

import (
	"strings"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/gossip"
	"tribune/netmodel"
	"tribune/sim/simnet"
)

func memberAt(name string, i int) api.Member {
	return api.Member{Name: name, Addr: addr(i).String(), Port: 8301}
}

func TestProbe(t *testing.T) {
	var plain gossip.Encryption
	encrypted := gossip.Encryption{Key: strings.Repeat("a", 32)}
	otherKey := gossip.Encryption{Key: strings.Repeat("b", 32)}
	rollout := gossip.Encryption{Key: encrypted.Key, AcceptPlaintext: true, SendPlaintext: true}
	udp := simnet.Of(simnet.UDP, nil)
	nothing := func(*simnet.Packet) bool { return false }
	inWorld(t, func(w *world) {
		for _, c := range []struct {
			what           string
			blocked        simnet.Match
			prober, target gossip.Encryption
			name           string
			want           bool
		}{
			{"no TCP", simnet.Of(simnet.TCP, nil), plain, plain, name(2), true},
			{"no UDP", udp, plain, plain, name(2), true},
			{"no UDP, encrypted", udp, encrypted, encrypted, name(2), true},
			{"no UDP, during the rollout of a key", udp, rollout, plain, name(2), true},
			{"another key", nothing, encrypted, otherKey, name(2), false},
			{"no key", nothing, encrypted, plain, name(2), false},
			{"another agent at the address", nothing, plain, plain, name(3), false},
			{"cut off", nil, plain, plain, name(2), false},
		} {
			w.startWith(1, gossip.Settings{Encryption: c.prober})
			w.startWith(2, gossip.Settings{Encryption: c.target})
			heal := w.lab.Net().Add(simnet.Block(c.what, c.blocked))
			start := time.Now()
			got := w.pool(1).Probe(w.Context(), memberAt(c.name, 2))
			if took := time.Since(start); got != c.want || took >= time.Second {
				w.Errorf("%s: Probe() = %t after %v, want %t within 1s", c.what, got, took, c.want)
			}
			heal()
			w.close(1)
			w.close(2)
		}
	})
}

func TestProbeUnderLoss(t *testing.T) {
	inWorld(t, func(w *world) {
		w.start(1)
		w.start(2)
		w.lab.Net().Add(simnet.Lose("loss", nil, netmodel.Bernoulli(0.3)))
		missed := 0
		for range 200 {
			if !w.pool(1).Probe(w.Context(), memberAt(name(2), 2)) {
				missed++
			}
		}
		if missed > 3 {
			w.Errorf("Probe() = false %d times in 200 with 30%% loss, want at most 3", missed)
		}
	})
}

func TestReconnectRevivesMember(t *testing.T) {
	inWorld(t, func(w *world) {
		w.startJoined(2)
		w.machine(2).Cut()
		time.Sleep(95 * time.Second) // memberlist no longer gossips to the member
		w.machine(2).Heal()
		w.pool(1).Reconnect(memberAt(name(2), 2))
		time.Sleep(time.Second)
		if got, want := w.view(1), "node01:alive node02:alive"; got != want {
			w.Errorf("members after Reconnect() = %s, want %s", got, want)
		}
	})
}
