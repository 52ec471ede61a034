package dns_test

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"

	miekg "github.com/miekg/dns"

	"tribune/impl/api"
)

func withAddress(q *miekg.Msg) *miekg.Msg {
	return respondWith(miekg.RcodeSuccess, q.Question[0].Name+" A 192.0.2.1")(q)
}

func TestFallbacksLimitTheirConnections(t *testing.T) {
	const hosts, answers, dnsmasqLimit = 15, 5, 20
	catalog := &fakeCatalog{nodes: []api.Node{n1}, instances: hostedService{hosts: hosts, badEvery: 1}.instances()}
	inWorld(t, catalog, recursors("10.0.5.1"), func(w *world) {
		var mu sync.Mutex
		var open, most int
		count := func(change int) {
			mu.Lock()
			defer mu.Unlock()
			open += change
			most = max(most, open)
		}
		w.splitRecursor("10.0.5.1", nil, func(q *miekg.Msg) *miekg.Msg {
			count(1)
			defer count(-1)
			time.Sleep(20 * time.Millisecond)
			return withAddress(q)
		})
		if got := w.askAtOnce("web", answers, true); got != hosts*answers || most > dnsmasqLimit {
			w.Errorf("%d answers at once have %d addresses after %d connections at a time, want %d after at most %d",
				answers, got, most, hosts*answers, dnsmasqLimit)
		}
	})
}

// A host limits its ICMP errors, so after the first few, a closed port looks like one that drops packets.
func TestClosedPortIsRemembered(t *testing.T) {
	const hosts = 5
	catalog := &fakeCatalog{nodes: []api.Node{n1}, instances: hostedService{hosts: hosts, badEvery: 1}.instances()}
	inWorld(t, catalog, recursors("10.0.5.1"), func(w *world) {
		w.splitRecursor("10.0.5.1", nil, withAddress)
		w.exchange(query("forwarded.example.com", miekg.TypeA), false) // any query can get the error

		silentPort, err := w.lab.Node("10.0.5.1").Stack().ListenPacket(w.Context(), "udp", ":53")
		if err != nil {
			w.Fatal(err)
		}
		defer silentPort.Close()
		if got := w.askAtOnce("web", 1, true); got != hosts {
			w.Errorf("just after the UDP port was found closed, an answer has %d addresses, want %d over TCP", got, hosts)
		}

		time.Sleep(time.Minute)
		w.askAtOnce("web", 1, true)
		_ = silentPort.SetReadDeadline(time.Now().Add(time.Second))
		if _, _, err := silentPort.ReadFrom(make([]byte, 512)); err != nil {
			w.Errorf("a minute later, reading the UDP port gives %v, want a query", err)
		}
	})
}

func TestDeadNamesAtARecursorWithoutUDPDelayNoOtherAnswer(t *testing.T) {
	const hosts = 40
	instances := hostedService{hosts: hosts, badEvery: 1}.instances()
	catalog := &fakeCatalog{nodes: []api.Node{n1}, instances: instances}
	inWorld(t, catalog, recursors("10.0.5.1"), func(w *world) {
		var isDead atomic.Bool
		w.splitRecursor("10.0.5.1", nil, func(q *miekg.Msg) *miekg.Msg {
			if isDead.Load() {
				return nil
			}
			return withAddress(q)
		})
		isDead.Store(true)
		var stalled sync.WaitGroup
		defer stalled.Wait()
		stalled.Go(func() { w.askAtOnce("web", 2, true) })
		time.Sleep(100 * time.Millisecond)

		isDead.Store(false)
		started := time.Now()
		got := w.askAtOnce("web", 1, true)
		if took := time.Since(started); got != hosts || took > time.Second {
			w.Errorf("beside two answers that wait for a timeout, one has %d addresses after %v, want %d within 1s", got, took, hosts)
		}
	})
}

func TestSlowRecursorWithoutUDPServesEachAnswer(t *testing.T) {
	const hosts, answers = 5, 30
	catalog := &fakeCatalog{nodes: []api.Node{n1}, instances: hostedService{hosts: hosts, badEvery: 1}.instances()}
	inWorld(t, catalog, recursors("10.0.5.1"), func(w *world) {
		w.splitRecursor("10.0.5.1", nil, func(q *miekg.Msg) *miekg.Msg {
			time.Sleep(400 * time.Millisecond)
			return withAddress(q)
		})
		if got := w.askAtOnce("web", answers, true); got != hosts*answers {
			w.Errorf("%d answers at once have %d addresses, want %d", answers, got, hosts*answers)
		}
	})
}

func TestRecursorIsAskedAgainAfterItsRestart(t *testing.T) {
	const hosts = 5
	catalog := &fakeCatalog{nodes: []api.Node{n1}, instances: hostedService{hosts: hosts, badEvery: 1}.instances()}
	inWorld(t, catalog, recursors("10.0.5.1"), func(w *world) {
		machine := w.lab.Machine("10.0.5.1", "10.0.5.1")
		w.askAtOnce("web", 1, true)

		l, err := machine.Stack().Listen(w.Context(), "tcp", ":53")
		if err != nil {
			w.Fatal(err)
		}
		respond := func(rw miekg.ResponseWriter, q *miekg.Msg) { _ = rw.WriteMsg(withAddress(q)) }
		server := &miekg.Server{Listener: l, Handler: miekg.HandlerFunc(respond)}
		go server.ActivateAndServe()
		w.lab.Quiesce()
		defer server.Shutdown()
		if got := w.askAtOnce("web", 1, true); got != hosts {
			w.Errorf("just after the recursor has started, an answer has %d addresses, want %d", got, hosts)
		}
	})
}

func TestOneDeadNameAmongOthersOverTCP(t *testing.T) {
	const hosts = 5
	instances := hostedService{hosts: hosts, badEvery: 1}.instances()
	type handler = func(*miekg.Msg) *miekg.Msg
	truncated := func(q *miekg.Msg) *miekg.Msg {
		m := new(miekg.Msg).SetReply(q)
		m.Truncated = true
		return m
	}
	refused, unknown := bareHeader(miekg.RcodeRefused), respondWith(miekg.RcodeNameError)
	for _, c := range []struct {
		name     string
		deadType uint16  // for one name, the first recursor ignores queries of this type
		overUDP  handler // the first recursor's other responses
		others   handler // those of the two further recursors
		want     int
		within   time.Duration
	}{
		{"it takes all the time", miekg.TypeA, truncated, noReply, hosts - 1, 6 * time.Second},
		{"the other recursors refuse", miekg.TypeA, withAddress, refused, hosts - 1, 3 * time.Second},
		{"only its AAAA query is lost", miekg.TypeAAAA, truncated, unknown, hosts, 3 * time.Second},
	} {
		catalog := &fakeCatalog{nodes: []api.Node{n1}, instances: instances}
		inWorld(t, catalog, recursors("10.0.5.1", "10.0.5.2", "10.0.5.3"), func(w *world) {
			var dead atomic.Pointer[string]
			withDeadName := func(respond handler) handler {
				return func(q *miekg.Msg) *miekg.Msg {
					question := q.Question[0]
					dead.CompareAndSwap(nil, &question.Name)
					if question.Name == *dead.Load() && question.Qtype == c.deadType {
						return nil
					}
					return respond(q)
				}
			}
			w.splitRecursor("10.0.5.1", withDeadName(c.overUDP), withDeadName(withAddress))
			w.splitRecursor("10.0.5.2", c.others, c.others)
			w.splitRecursor("10.0.5.3", c.others, c.others)
			started := time.Now()
			got := w.askAtOnce("web", 1, true)
			if took := time.Since(started); got != c.want || took > c.within {
				w.Errorf("%s: an answer has %d addresses after %v, want %d within %v", c.name, got, took, c.want, c.within)
			}
		})
	}
}
