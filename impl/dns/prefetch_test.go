package dns_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	miekg "github.com/miekg/dns"

	"tribune/impl/api"
)

// A responder is what a recursor does with the queries of one transport.
type responder = func(*miekg.Msg) *miekg.Msg

// withAddresses gives every name n IPv4 addresses, after a delay. It does not respond for names in the zone "dead".
func withAddresses(n int, delay time.Duration) responder {
	return func(q *miekg.Msg) *miekg.Msg {
		question := q.Question[0]
		if strings.HasSuffix(question.Name, ".dead.") {
			return nil
		}
		time.Sleep(delay)
		var records []string
		for i := range n {
			if question.Qtype == miekg.TypeA {
				records = append(records, fmt.Sprintf("%s A 192.0.2.%d", question.Name, i+1))
			}
		}
		return respondWith(miekg.RcodeSuccess, records...)(q)
	}
}

// hostsIn returns n instances of a service, each with a host name of its own in a zone.
func hostsIn(zone, service string, n int) []api.CheckServiceNode {
	var instances []api.CheckServiceNode
	for i := range n {
		host := fmt.Sprintf("%s%d.%s", service, i, zone)
		instances = append(instances, instance(n1, api.NodeService{ID: host, Service: service, Address: host}, api.HealthPassing))
	}
	return instances
}

func TestFailuresOfUDPCostAnAnswerOverTCPNothing(t *testing.T) {
	const hosts, addresses = 40, 2
	complete := withAddresses(addresses, 20*time.Millisecond)
	truncated := func(q *miekg.Msg) *miekg.Msg {
		m := withAddresses(1, 0)(q)
		m.Truncated = true
		return m
	}
	catalog := &fakeCatalog{nodes: []api.Node{n1}, instances: hostsIn("example", "web", hosts)}
	for _, c := range []struct {
		name    string
		overUDP responder
	}{
		{"closed", nil},
		{"dropped", noReply},
		{"slow", withAddresses(addresses, 1500*time.Millisecond)},
		{"refused", bareHeader(miekg.RcodeRefused)},
		{"SERVFAIL", respondWith(miekg.RcodeServerFailure)},
		{"truncated", truncated},
	} {
		inWorld(t, catalog, recursors("10.0.5.1", "10.0.5.2"), func(w *world) {
			w.splitRecursor("10.0.5.1", c.overUDP, complete)
			w.recursor("10.0.5.2", respondWith(miekg.RcodeNameError)) // like a public recursor behind a private one
			started := time.Now()
			got := w.askAtOnce("web", 1, true)
			if took, limit := time.Since(started), 500*time.Millisecond; got != hosts*addresses || took > limit {
				w.Errorf("UDP %s: SRV web.service.consul has %d addresses after %v, want %d within %v",
					c.name, got, took, hosts*addresses, limit)
			}
		})
	}
}

func TestAnswersOverTCPDoNotWaitForConnections(t *testing.T) {
	for _, c := range []struct {
		name                 string
		answers, hosts, dead int
		within               time.Duration
	}{
		{"many answers", 20, 30, 0, time.Second},
		{"a large answer", 1, 300, 0, time.Second},
		{"dead names", 1, 70, 30, 3 * time.Second},
		{"mostly dead names", 1, 40, 60, 3 * time.Second},
	} {
		instances := append(hostsIn("example", "web", c.hosts), hostsIn("dead", "web", c.dead)...)
		inWorld(t, &fakeCatalog{nodes: []api.Node{n1}, instances: instances}, recursors("10.0.5.1"), func(w *world) {
			const roundTrip = 30 * time.Millisecond
			w.splitRecursor("10.0.5.1", withAddresses(1, roundTrip), withAddresses(1, 2*roundTrip))
			started := time.Now()
			got := w.askAtOnce("web", c.answers, true)
			if took, want := time.Since(started), c.answers*c.hosts; got != want || took > c.within {
				w.Errorf("%s: SRV web.service.consul gives %d addresses after %v, want %d within %v", c.name, got, took, want, c.within)
			}
		})
	}
}

// Some recursors limit the rate of a client's queries.
func TestPrefetchRepeatsFewQueries(t *testing.T) {
	const types = 2
	for _, c := range []struct{ hosts, repeated int }{{1, 0}, {9, 0}, {300, 9}} {
		catalog := &fakeCatalog{nodes: []api.Node{n1}, instances: hostsIn("example", "web", c.hosts)}
		inWorld(t, catalog, recursors("10.0.5.1"), func(w *world) {
			recursor := w.recursor("10.0.5.1", withAddresses(1, 20*time.Millisecond))
			w.askAtOnce("web", 1, true)
			if got, limit := len(recursor.received()), types*(c.hosts+c.repeated); got > limit {
				w.Errorf("an answer about %d host names takes %d queries, want at most %d", c.hosts, got, limit)
			}
		})
	}
}

func TestDeadNamesOverTCPDelayNoAnswerOverUDP(t *testing.T) {
	const hosts = 60
	instances := append(hostsIn("dead", "web", 150), hostsIn("example", "db", hosts)...)
	inWorld(t, &fakeCatalog{nodes: []api.Node{n1}, instances: instances}, recursors("10.0.5.1"), func(w *world) {
		w.recursor("10.0.5.1", withAddresses(1, 150*time.Millisecond))
		var stalled sync.WaitGroup
		defer stalled.Wait()
		stalled.Go(func() { w.askAtOnce("web", 2, true) })
		time.Sleep(100 * time.Millisecond)

		started := time.Now()
		got := w.askAtOnce("db", 1, false)
		if took, limit := time.Since(started), 500*time.Millisecond; got != hosts || took > limit {
			w.Errorf("beside two answers that wait for a timeout, one has %d addresses after %v, want %d within %v", got, took, hosts, limit)
		}
	})
}
