package rpc_test

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"tribune/harness/lab"
	"tribune/impl/base/fault"
	"tribune/impl/rpc"
	"tribune/netmodel"
	"tribune/sim/simnet"
)

// A forwarder is a pair whose client has a Failover.
type forwarder struct {
	*pair
	t           *testing.T
	lab         *lab.Lab
	hasOther    atomic.Bool  // the result of the Failover
	failovers   atomic.Int64 // calls of the Failover
	outstanding sync.WaitGroup
}

// inForwarder runs f with a client that has a connection to its server.
func inForwarder(t *testing.T, f func(w *forwarder)) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		w := &forwarder{pair: newPair(t, l), t: t, lab: l}
		w.hasOther.Store(true)
		defer w.close(t)
		w.client.WithFailover(func(context.Context, string) bool {
			w.failovers.Add(1)
			return w.hasOther.Load()
		})
		if err := w.forward(rpc.Once, EchoRequest{}); err != nil {
			t.Fatal(err)
		}
		w.requests = 0
		f(w)
		w.outstanding.Wait()
	})
}

func (w *forwarder) forward(kind rpc.Kind, req EchoRequest) error {
	return w.client.Forward(w.t.Context(), addrPort(1).String(), "Echo", kind, req, &EchoResponse{})
}

// succeeds stands for no error in expect.
const succeeds = fault.Internal

// expect starts a request, which must end with an error of a kind, in the time from earliest to latest.
func (w *forwarder) expect(name string, kind rpc.Kind, req EchoRequest, want fault.Kind, earliest, latest time.Duration) {
	w.outstanding.Go(func() {
		start := time.Now()
		err := w.forward(kind, req)
		took := time.Since(start)
		if fault.Of(err) != want || took < earliest || took > latest {
			w.t.Errorf("%s: Forward() = %v after %v, want the kind %q after %v to %v", name, err, took, want, earliest, latest)
		}
	})
}

const ms = time.Millisecond

func TestSilentServerKeepsOnlyTheWritesThatWereSent(t *testing.T) {
	inForwarder(t, func(w *forwarder) {
		w.expect("blocking query", rpc.Blocking, EchoRequest{Wait: time.Minute}, fault.Unknown, 1400*ms, 1450*ms)
		time.Sleep(time.Second)
		resume := w.serverHost.Pause()
		w.expect("sent write", rpc.Once, EchoRequest{}, succeeds, 3000*ms, 3050*ms)
		w.expect("sent read", rpc.Repeatable, EchoRequest{}, fault.Unknown, 400*ms, 450*ms)
		time.Sleep(250 * ms)
		w.expect("waiting write", rpc.Once, EchoRequest{}, fault.Unavailable, 150*ms, 200*ms)
		time.Sleep(time.Second)
		w.expect("later write", rpc.Once, EchoRequest{}, fault.Unavailable, 0, 250*ms)
		time.Sleep(1750 * ms)
		resume()
		w.outstanding.Wait()
		if w.requests > 3 {
			w.t.Errorf("the server got %d requests, want at most the 3 from before its silence was noticed", w.requests)
		}
		w.expect("write after the silence", rpc.Once, EchoRequest{}, succeeds, 0, 10*ms)
	})
}

func TestRequestsWaitForAnOnlyServer(t *testing.T) {
	inForwarder(t, func(w *forwarder) {
		w.hasOther.Store(false)
		resume := w.serverHost.Pause()
		w.expect("sent read", rpc.Repeatable, EchoRequest{}, succeeds, 4000*ms, 4050*ms)
		time.Sleep(time.Second)
		w.expect("waiting write", rpc.Once, EchoRequest{}, succeeds, 3000*ms, 3050*ms)
		time.Sleep(3 * time.Second)
		resume()
		w.outstanding.Wait()
		if w.requests != 2 {
			w.t.Errorf("the server got %d requests, want each of the 2 once", w.requests)
		}

		// The link's delay now makes the client patient, but not for ever.
		w.hasOther.Store(true)
		for _, c := range []struct {
			name             string
			before           time.Duration
			want             fault.Kind
			earliest, latest time.Duration
		}{
			{"read in the next pause", time.Second, succeeds, 3000 * ms, 3050 * ms},
			{"read in a pause a minute later", time.Minute, fault.Unknown, 400 * ms, 450 * ms},
		} {
			time.Sleep(c.before)
			resume := w.serverHost.Pause()
			w.expect(c.name, rpc.Repeatable, EchoRequest{}, c.want, c.earliest, c.latest)
			time.Sleep(3 * time.Second)
			resume()
			w.outstanding.Wait()
		}
	})
}

func TestSuspectedServerGetsNoWrite(t *testing.T) {
	inForwarder(t, func(w *forwarder) {
		defer w.serverHost.Pause()()
		time.Sleep(time.Second)
		w.client.Suspect(addrPort(1).String())
		w.expect("write", rpc.Once, EchoRequest{}, fault.Unavailable, 200*ms, 250*ms)
		w.outstanding.Wait()
	})
}

func TestWriteThatWaitsForAConnectionIsWithdrawn(t *testing.T) {
	inForwarder(t, func(w *forwarder) {
		w.client.Drop(addrPort(1).String())
		w.serverHost.Cut()
		defer w.serverHost.Heal()
		w.expect("write", rpc.Once, EchoRequest{}, fault.Unavailable, 400*ms, 450*ms)
		w.outstanding.Wait()
	})
}

func TestSlowServerIsNotSilent(t *testing.T) {
	everywhere := simnet.Between([]string{"a"}, []string{"b"})
	for _, c := range []struct {
		name    string
		link    simnet.Rule
		request EchoRequest
		stalls  bool // so the first read measures the link's delay, and may be withdrawn
	}{
		{"slow handler", simnet.Slow("fast", everywhere, netmodel.Constant(0)), EchoRequest{Wait: 3 * time.Second}, false},
		{"long link", simnet.Slow("long", everywhere, netmodel.Constant(150*ms)), EchoRequest{}, false},
		{"full link", simnet.Throttle("narrow", everywhere, 2e6), EchoRequest{Pad: 1 << 20}, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			inForwarder(t, func(w *forwarder) {
				defer w.lab.Net().Add(c.link)()
				if c.stalls {
					w.hasOther.Store(false)
					w.expect("first read", rpc.Repeatable, c.request, succeeds, 0, time.Minute)
					w.outstanding.Wait()
					w.failovers.Store(0)
				}
				for range 3 {
					w.expect("read", rpc.Repeatable, c.request, succeeds, 0, time.Minute)
					w.outstanding.Wait()
				}
				if n := w.failovers.Load(); n > 0 {
					w.t.Errorf("the Failover was called %d times, want 0", n)
				}
			})
		})
	}
}

func TestHealthyServerGetsNoPings(t *testing.T) {
	inForwarder(t, func(w *forwarder) {
		w.expect("blocking query", rpc.Blocking, EchoRequest{Wait: 5 * time.Second}, succeeds, 0, time.Minute)
		time.Sleep(time.Second)
		if got := w.client.Blocked(); len(got) != 1 {
			w.t.Errorf("Blocked() = %v, want the server", got)
		}
		w.expect("write", rpc.Once, EchoRequest{Wait: 100 * ms}, succeeds, 0, time.Minute)
		time.Sleep(190 * ms)
		packets := 0
		remove := w.lab.Net().Add(simnet.Block("count", func(*simnet.Packet) bool {
			packets++
			return false
		}))
		time.Sleep(3 * time.Second)
		remove()
		if packets > 0 {
			w.t.Errorf("%d packets were sent while only a blocking query was pending, want none", packets)
		}
	})
}

func TestConnectTimeoutGrowsWithTheRoundTrip(t *testing.T) {
	inForwarder(t, func(w *forwarder) {
		w.hasOther.Store(false)
		w.client.Drop(addrPort(1).String())
		resume := w.serverHost.Pause()
		w.expect("frozen server", rpc.Once, EchoRequest{}, fault.Unavailable, 3000*ms, 3050*ms)
		w.outstanding.Wait()
		resume()

		w.client.Drop(addrPort(1).String())
		defer w.lab.Net().Add(simnet.Slow("congestion", nil, netmodel.Constant(time.Second)))()
		w.expect("slow link", rpc.Once, EchoRequest{Wait: 20 * time.Second}, succeeds, 26000*ms, 28000*ms)
		w.outstanding.Wait()
	})
}

func TestPatientRequestsOutwaitASilence(t *testing.T) {
	inForwarder(t, func(w *forwarder) {
		defer w.serverHost.Pause()()
		w.expect("blocking query", rpc.PatientBlocking, EchoRequest{}, fault.Unknown, 2000*ms, 2050*ms)
		w.expect("read", rpc.Patient, EchoRequest{}, fault.Unknown, 3000*ms, 3050*ms)
		time.Sleep(2010 * ms)
		w.client.Withdraw(addrPort(1).String())
		time.Sleep(time.Second)
		w.client.WithdrawAllBut("a successor")
		w.outstanding.Wait()
	})
}

func TestUnanswered(t *testing.T) {
	rules := map[string]func(string, simnet.Match) simnet.Rule{"dropped": simnet.Block, "refused": simnet.Reject}
	for name, rule := range rules {
		t.Run(name, func(t *testing.T) {
			inForwarder(t, func(w *forwarder) {
				expect := func(when string, least, most time.Duration) {
					if got := w.client.Unanswered(addrPort(1).String()); got < least || got > most {
						w.t.Errorf("Unanswered() = %v %s, want %v to %v", got, when, least, most)
					}
				}
				time.Sleep(time.Minute)
				expect("on an idle connection", 0, 0)

				reopen := w.lab.Net().Add(rule("firewall", simnet.Between([]string{"a"}, []string{"b"})))
				for start := time.Now(); time.Since(start) < 6*time.Second; time.Sleep(100 * ms) {
					_ = w.forward(rpc.Repeatable, EchoRequest{}) // fails
				}
				expect("after 6s of requests behind a firewall", 5*time.Second, 7*time.Second)

				reopen()
				time.Sleep(10 * time.Second)
				expect("after the repair", 0, 0)
			})
		})
	}
}
