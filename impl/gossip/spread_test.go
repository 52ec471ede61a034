package gossip_test

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/serf"

	"tribune/impl/api"
	"tribune/impl/api/clusterid"
	"tribune/impl/gossip"
	"tribune/sim/simnet"
)

// inboxes holds the events that each agent has received.
type inboxes map[int]chan api.RawEvent

// startListening starts and joins n agents of a cluster, each with the settings that the function returns for it.
func (w *world) startListening(n int, cluster clusterid.ID, settings func(i int) gossip.Settings) inboxes {
	w.Helper()
	received := inboxes{}
	for i := 1; i <= n; i++ {
		received[i] = make(chan api.RawEvent, 1000)
		w.events = received[i]
		w.startWith(i, settings(i)).SetCluster(cluster)
	}
	for i := 2; i <= n; i++ {
		w.join(i, 1)
	}
	return received
}

func defaults(int) gossip.Settings { return gossip.Settings{} }

// fire fires events of about size bytes on the wire.
func (w *world) fire(i, events, size int) {
	w.Helper()
	const overhead = 35 // serf's encoding, and the name
	for k := range events {
		if err := w.pool(i).Fire(fmt.Sprintf("e%03d", k), make([]byte, size-overhead)); err != nil {
			w.Fatal(err)
		}
	}
}

// startCrowded starts agents whose packets have no room for a large event during the next half minute: memberlist
// repeats its announcements of their long tags two hundred times.
func (w *world) startCrowded(cluster clusterid.ID, encryption func(i int) gossip.Encryption) inboxes {
	w.Helper()
	w.tags = map[string]string{"dc": "dc1", "padding": strings.Repeat("x", 300)}
	received := w.startListening(12, cluster, func(i int) gossip.Settings {
		return gossip.Settings{Timing: gossip.Timing{RetransmitMult: 100}, Encryption: encryption(i)}
	})
	time.Sleep(3 * time.Second)
	return received
}

const largeEvent = 500 // bytes

func noEncryption(int) gossip.Encryption { return gossip.Encryption{} }

func (w *world) wantOneEventEach(received inboxes) {
	w.Helper()
	for i, events := range received {
		if len(events) != 1 {
			w.Errorf("2 s after Fire(), %s has received %d events, want 1", name(i), len(events))
		}
	}
}

func TestEventSpreadsWhilePacketsAreFull(t *testing.T) {
	for _, c := range []struct {
		name       string
		encryption func(i int) gossip.Encryption
		cluster    clusterid.ID // if known, packets have labels
	}{
		{name: "plain", encryption: noEncryption},
		{name: "labeled", encryption: noEncryption, cluster: 1 << 40},
		{name: "encrypted and labeled", cluster: 1 << 40, encryption: func(int) gossip.Encryption {
			return gossip.Encryption{Key: keyA}
		}},
		{name: "first step of a rollout of encryption", encryption: func(i int) gossip.Encryption {
			if i%2 == 0 {
				return gossip.Encryption{}
			}
			return gossip.Encryption{Key: keyA, AcceptPlaintext: true, SendPlaintext: true}
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				received := w.startCrowded(c.cluster, c.encryption)
				w.fire(1, 1, largeEvent)
				time.Sleep(2 * time.Second)
				w.wantOneEventEach(received)
			})
		})
	}
}

// beginLeave lets an agent leave in the background, and returns a function that waits for that.
func (w *world) beginLeave(i int) (await func()) {
	pool := w.pool(i)
	var leave sync.WaitGroup
	leave.Go(func() {
		if err := pool.Leave(); err != nil {
			w.Error(err)
		}
	})
	return leave.Wait
}

func TestLeavingAgentSpreadsItsEvent(t *testing.T) {
	inWorld(t, func(w *world) {
		received := w.startCrowded(clusterid.None, noEncryption)
		awaitLeave := w.beginLeave(1)
		defer awaitLeave()
		time.Sleep(time.Second)
		w.fire(1, 1, largeEvent)
		time.Sleep(2 * time.Second)
		w.wantOneEventEach(received)
	})
}

func TestLeaveOvertakesBurstOfEvents(t *testing.T) {
	inWorld(t, func(w *world) {
		const agents = 4 // so that one round of gossip reaches all
		w.startListening(agents, clusterid.None, defaults)
		time.Sleep(10 * time.Second)
		w.fire(1, 200, largeEvent) // more than ten seconds of gossip
		awaitLeave := w.beginLeave(1)
		defer awaitLeave()
		time.Sleep(time.Second)
		for i := 2; i <= agents; i++ {
			w.wantView(i, name(1)+":left "+alive(2, 3, 4))
		}
	})
}

// TestPacketsOfBurstAndIdlePool checks the figures of docs/reference/agent.md.
func TestPacketsOfBurstAndIdlePool(t *testing.T) {
	const (
		agents      = 12 // each message is sent as often as with 99
		events      = 100
		period      = 30 * time.Second
		idlePackets = 2 * 30 // for each agent and period: a ping and an acknowledgement a second
		maxPackets  = 150    // more for each agent
	)
	inWorld(t, func(w *world) {
		received := w.startListening(agents, clusterid.None, defaults)
		time.Sleep(10 * time.Minute) // new members repeat their join messages for some minutes
		packets := w.count(func(p *simnet.Packet) bool { return p.Protocol == simnet.UDP })

		w.fire(1, events, 200)
		time.Sleep(period)
		if got := packets.Swap(0)/agents - idlePackets; got > maxPackets {
			w.Errorf("%d calls of Fire() cost each agent %d packets, want at most %d", events, got, maxPackets)
		}
		delivered := 0
		for _, inbox := range received {
			delivered += len(inbox)
		}
		if want := agents * events * 99 / 100; delivered < want {
			w.Errorf("%d calls of Fire() delivered %d events to %d agents, want at least %d", events, delivered, agents, want)
		}

		time.Sleep(period)
		if got := packets.Load() / agents; got > idlePackets {
			w.Errorf("after the events, each agent sent %d packets in %v, want at most %d", got, period, idlePackets)
		}
	})
}

// backlog is a memberlist.Delegate with a number of equal messages, each of which is sent once.
type backlog struct {
	memberlist.Delegate
	size     int
	messages int
	polls    int
}

func (b *backlog) GetBroadcasts(overhead, limit int) [][]byte {
	b.polls++
	n := min(b.messages, limit/(b.size+overhead))
	b.messages -= n
	return slices.Repeat([][]byte{make([]byte, b.size)}, n)
}

// recorder is a transport that records its packets.
type recorder struct {
	memberlist.NodeAwareTransport
	targets []string
	largest int
}

func (r *recorder) WriteToAddress(b []byte, to memberlist.Address) (time.Time, error) {
	r.targets = append(r.targets, to.Name)
	r.largest = max(r.largest, len(b))
	return time.Now(), nil
}

// spread runs a Spreader of the first member for a while, and wakes it every millisecond during the first half of that.
func spread(settings *memberlist.Config, d time.Duration, statuses ...serf.MemberStatus) *recorder {
	var members []serf.Member
	for i, status := range statuses {
		members = append(members, serf.Member{Name: name(i + 1), Addr: net.IP(addr(i + 1).AsSlice()), Status: status})
	}
	settings.Name = name(1)
	sent := &recorder{}
	s := gossip.NewSpreader(settings, sent)
	done := make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() { s.Run(done, func() []serf.Member { return slices.Clone(members) }) })
	for range d.Milliseconds() / 2 {
		s.Wake()
		time.Sleep(time.Millisecond)
	}
	time.Sleep(d / 2)
	close(done)
	running.Wait()
	return sent
}

func TestSpreaderSendsToOtherLiveMembers(t *testing.T) {
	inWorld(t, func(w *world) {
		settings := memberlist.DefaultLANConfig()
		settings.Delegate = &backlog{size: 200, messages: 1000}
		sent := spread(settings, settings.GossipInterval/2,
			serf.StatusAlive, serf.StatusFailed, serf.StatusAlive, serf.StatusLeft, serf.StatusLeaving)
		slices.Sort(sent.targets)
		if want := []string{name(3), name(5)}; !slices.Equal(sent.targets, want) {
			w.Errorf("the first round of Run() sent packets to %q, want %q", sent.targets, want)
		}
	})
}

func TestSpreaderWithoutPeersKeepsMessages(t *testing.T) {
	inWorld(t, func(w *world) {
		settings := memberlist.DefaultLANConfig()
		queue := &backlog{size: 200, messages: 1}
		settings.Delegate = queue
		spread(settings, time.Second, serf.StatusAlive, serf.StatusFailed)
		if queue.messages != 1 {
			w.Errorf("Run() without live peers left %d messages in the queue, want 1", queue.messages)
		}
	})
}

func TestSpreaderLimitsRateAndSize(t *testing.T) {
	ring, err := memberlist.NewKeyring(nil, make([]byte, 16))
	if err != nil {
		t.Fatal(err)
	}
	inWorld(t, func(w *world) {
		for _, ring := range []*memberlist.Keyring{nil, ring} {
			for size := 10; size <= 20; size++ { // some of these fill a packet to its last byte
				settings := memberlist.DefaultLANConfig()
				settings.Keyring = ring
				settings.Delegate = &backlog{size: size, messages: 1e6}
				const rounds = 5
				d := rounds*settings.GossipInterval - settings.GossipInterval/2
				sent := spread(settings, d, slices.Repeat([]serf.MemberStatus{serf.StatusAlive}, 10)...)
				if want := rounds * settings.GossipNodes; len(sent.targets) != want {
					w.Errorf("Run() sent %d packets in %v, want %d", len(sent.targets), d, want)
				}
				if sent.largest > settings.UDPBufferSize {
					w.Errorf("Run() with messages of %d bytes (encrypted: %t) sent a packet of %d bytes, want at most %d",
						size, ring != nil, sent.largest, settings.UDPBufferSize)
				}
			}
		}
	})
}

func TestSpreaderSleepsWhileQueueIsEmpty(t *testing.T) {
	inWorld(t, func(w *world) {
		settings := memberlist.DefaultLANConfig()
		queue := &backlog{size: 200}
		settings.Delegate = queue
		s := gossip.NewSpreader(settings, &recorder{})
		done := make(chan struct{})
		var running sync.WaitGroup
		running.Go(func() {
			s.Run(done, func() []serf.Member { return []serf.Member{{Name: name(2), Status: serf.StatusAlive}} })
		})
		s.Wake()
		time.Sleep(time.Minute)
		close(done)
		running.Wait()
		// The second poll is for an event that serf has reported but not yet queued.
		if queue.polls != 2 {
			w.Errorf("in the minute after Wake(), Run() polled the empty queue %d times, want 2", queue.polls)
		}
	})
}
