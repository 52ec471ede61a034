package gossip_test

import (
	"log/slog"
	"math"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/coordinate"

	"tribune/impl/gossip"
)

// roundTripTime models the network between two members. Members are random points in a square with sides of
// 100 ms, each with its own access delay. One pair in five has an indirect route, which takes up to twice as long.
func roundTripTime(a, b int) time.Duration {
	point := func(i int) (x, y, access float64) {
		r := rand.New(rand.NewPCG(1, uint64(i)))
		return r.Float64() * 100, r.Float64() * 100, r.ExpFloat64() * 5
	}
	ax, ay, aa := point(a)
	bx, by, ba := point(b)
	r := rand.New(rand.NewPCG(uint64(min(a, b)), uint64(max(a, b))))
	ms := math.Hypot(ax-bx, ay-by) + aa + ba
	if r.Float64() < .2 {
		ms *= 1 + r.Float64()
	}
	return time.Duration(ms * float64(time.Millisecond))
}

// delayedConn is a socket that delays its datagrams by half of the round-trip time. The last byte of an address is
// the member's number.
type delayedConn struct {
	net.PacketConn
	from int
	wg   *sync.WaitGroup // counts the datagrams that have not been sent yet
}

// listenDelayed opens the port of a member, and delays its datagrams by half of the round-trip time.
func listenDelayed(t *testing.T, from int, addrPort netip.AddrPort, wg *sync.WaitGroup) memberlist.NodeAwareTransport {
	t.Helper()
	streams, err := net.Listen("tcp", addrPort.String())
	if err != nil {
		t.Fatal(err)
	}
	packets, err := net.ListenPacket("udp", addrPort.String())
	if err != nil {
		t.Fatal(err)
	}
	return gossip.NewTransport(streams, delayedConn{packets, from, wg}, new(net.Dialer).DialContext, addrPort)
}

func (c delayedConn) WriteTo(b []byte, to net.Addr) (int, error) {
	ip := to.(*net.UDPAddr).IP
	b = slices.Clone(b)
	c.wg.Add(1)
	time.AfterFunc(roundTripTime(c.from, int(ip[len(ip)-1]))/2, func() {
		defer c.wg.Done()
		_, _ = c.PacketConn.WriteTo(b, to) // the socket may have been closed
	})
	return len(b), nil
}

// startCluster starts members on addresses 127.0.SUBNET.x and returns a function for their current
// coordinates.
func startCluster(t *testing.T, subnet byte, members int, isTribune func(i int) bool) func() []*coordinate.Coordinate {
	var wg sync.WaitGroup
	t.Cleanup(wg.Wait)
	addrPort := func(i int) netip.AddrPort {
		return netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, subnet, byte(i)}), 8301)
	}
	var all []func() *coordinate.Coordinate
	for i := 1; i <= members; i++ {
		transport := listenDelayed(t, i, addrPort(i), &wg)
		if isTribune(i) {
			p, err := gossip.Start(t.Context(), gossip.Config{
				Name: name(i), Bind: addrPort(i).String(), Advertise: addrPort(i), Transport: transport,
				Logger: slog.New(slog.DiscardHandler),
			})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = p.Close() })
			if _, err := p.Join(t.Context(), []string{addrPort(1).String()}); err != nil {
				t.Fatal(err)
			}
			all = append(all, func() *coordinate.Coordinate { return (*coordinate.Coordinate)(p.Coordinate()) })
			continue
		}
		s := startSerfMember(t, name(i), transport)
		t.Cleanup(func() { _ = s.Shutdown() })
		if _, err := s.Join([]string{addrPort(1).String()}, true); err != nil {
			t.Fatal(err)
		}
		all = append(all, func() *coordinate.Coordinate {
			c, err := s.GetCoordinate()
			if err != nil {
				t.Error(err)
			}
			return c
		})
	}
	return func() (coords []*coordinate.Coordinate) {
		for _, c := range all {
			coords = append(coords, c())
		}
		return coords
	}
}

// TestCoordinatesOverSockets compares, in real time, the coordinate errors of a cluster of unmodified serf members
// with those of one in which every second member is Tribune's. A second serf cluster measures the random variation
// between identical clusters.
func TestCoordinatesOverSockets(t *testing.T) {
	if os.Getenv("TRIBUNE_SOCKETS") == "" {
		t.Skip("takes eight minutes: set TRIBUNE_SOCKETS=1")
	}
	const members = 30
	const warmUp, duration, interval = 5 * time.Minute, 3 * time.Minute, 5 * time.Second
	isTribune := func(i int) bool { return i%2 == 0 }
	none := func(int) bool { return false }
	t.Cleanup(func() { time.Sleep(10 * time.Second) }) // memberlist does not wait for pending probes
	clusters := []func() []*coordinate.Coordinate{
		startCluster(t, 1, members, none), startCluster(t, 2, members, none), startCluster(t, 3, members, isTribune),
	}
	time.Sleep(warmUp)
	// errs[k][n] holds the relative errors in cluster k, for pairs of which n members run Tribune in the mixed cluster.
	var errs [3][3][]float64
	for range int(duration / interval) {
		for k, coordinates := range clusters {
			all := coordinates()
			for i := range all {
				for j := range i {
					n := 0
					for _, m := range []int{i + 1, j + 1} {
						if isTribune(m) {
							n++
						}
					}
					actual := roundTripTime(i+1, j+1).Seconds()
					errs[k][n] = append(errs[k][n], math.Abs(all[i].DistanceTo(all[j]).Seconds()-actual)/actual)
				}
			}
		}
		time.Sleep(interval)
	}
	for n, pairs := range []string{"serf and serf", "serf and Tribune", "Tribune and Tribune"} {
		var median [3]float64
		for k := range median {
			slices.Sort(errs[k][n])
			median[k] = errs[k][n][len(errs[k][n])/2]
		}
		t.Logf("median error, %s: %.4f; the same pairs in clusters of serf alone: %.4f and %.4f",
			pairs, median[2], median[0], median[1])
		noise := math.Abs(median[0]-median[1]) / 2
		if limit := (median[0]+median[1])/2*1.1 + 2*noise; median[2] > limit {
			t.Errorf("%s: median error = %.4f, want at most %.4f", pairs, median[2], limit)
		}
	}
}
