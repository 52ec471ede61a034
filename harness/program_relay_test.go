package harness_test

import (
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"
	"time"

	"tribune/harness"
	"tribune/linearizability"
	"tribune/sim"
	"tribune/sim/nemesis"
)

// A relay is a service on node a that needs a connection to node b. It keeps its values in memory, and serves only while it is
// connected. Its flaw is a bug of long-running services, or a correct design that resembles one.
type relay struct {
	flaw string

	mu          sync.Mutex
	values      map[string]string
	isConnected bool
	leaked      []net.Conn
}

var relayFlaws = []string{
	"none", "leaks goroutines", "leaks descriptors", "fills a pool", "has timers", "never pauses", "has many dialers",
	"never resets its backoff", "waits until stable", "gives up on names", "hangs in its shutdown", "drains slowly",
	"panics at its deadline",
}

func relayName(flaw string) string { return "relay-" + strings.ReplaceAll(flaw, " ", "-") }

func relaySystems() harness.Systems {
	all := harness.Systems{}
	for _, flaw := range relayFlaws {
		all[relayName(flaw)] = harness.System{
			Nodes: []string{"a", "b"}, Serving: []string{"a"},
			Main: func(node string) sim.Main {
				if node == "b" {
					return sim.Main{Func: holdConnections}
				}
				return sim.Main{Func: (&relay{flaw: flaw, values: map[string]string{}}).main}
			},
			Workload: harness.HTTP{Port: 80},
			Faults:   nemesis.Mix{Kinds: []string{"kill", "reset"}, Targets: []string{"b"}, Triggers: []nemesis.Trigger{}},
		}
	}
	strict, accepted, byDefault := all[relayName("hangs in its shutdown")], all[relayName("leaks goroutines")], all[relayName("none")]
	strict.Strict, strict.Check = true, func([]linearizability.Op) string { return "" } // a restart loses its values
	accepted.Accept = []harness.Accepted{{Kind: harness.KindGoroutineLeak, Reason: "a test"}}
	byDefault.Faults.Kinds = nil
	restartable := all[relayName("leaks goroutines")]
	restartable.Check = strict.Check
	all[relayName("restartable leak")] = restartable
	all[relayName("strict")], all[relayName("accepted")], all[relayName("default faults")] = strict, accepted, byDefault
	return all
}

// holdConnections is the program of node b.
func holdConnections() {
	l, err := net.Listen("tcp", ":7000")
	exitOn(err)
	for {
		conn, err := l.Accept()
		exitOn(err)
		go func() {
			_, _ = io.Copy(io.Discard, conn) // it only waits for the end
			_ = conn.Close()
		}()
	}
}

func (r *relay) main() {
	go r.stayConnected()
	go func() { exitOn(http.ListenAndServe(":80", r)) }()
	r.startHelpers()
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGTERM)
	<-signals
	switch r.flaw {
	case "hangs in its shutdown":
		<-make(chan struct{})
	case "drains slowly":
		time.Sleep(20 * time.Second)
	case "panics at its deadline":
		time.Sleep(20 * time.Second)
		panic("the peer has not responded")
	}
}

func (r *relay) startHelpers() {
	const helpers = 40
	switch r.flaw {
	case "fills a pool":
		time.Sleep(8 * time.Second)
		for range helpers {
			go func() { select {} }()
		}
	case "has many dialers":
		for range helpers {
			go func() {
				for ; ; time.Sleep(50 * time.Millisecond) {
					if conn, err := net.Dial("tcp", "b:7000"); err == nil {
						_ = conn.Close()
					}
				}
			}()
		}
	}
}

func (r *relay) stayConnected() {
	const shortest = 100 * time.Millisecond
	longest, stable := time.Second, time.Duration(0)
	switch r.flaw {
	case "never pauses":
		longest = 0
	case "never resets its backoff":
		longest, stable = 5*time.Minute, 24*time.Hour
	case "waits until stable":
		longest, stable = 5*time.Minute, time.Minute
	}
	for backoff := shortest; ; backoff = min(2*backoff, longest) {
		conn, err := net.DialTimeout("tcp", "b:7000", time.Second)
		if _, isLookup := errors.AsType[*net.DNSError](err); isLookup && r.flaw == "gives up on names" {
			log.Print("giving up: ", err)
			return
		}
		if err == nil && r.use(conn) >= stable {
			backoff = shortest
		}
		time.Sleep(backoff)
	}
}

// use serves until a connection ends, and returns how long that has taken.
func (r *relay) use(conn net.Conn) time.Duration {
	begin := time.Now()
	r.setConnected(true)
	defer r.setConnected(false)
	_, _ = io.Copy(io.Discard, conn) // it only waits for the end
	switch r.flaw {
	case "leaks descriptors":
		r.leaked = append(r.leaked, conn)
		return time.Since(begin)
	case "leaks goroutines":
		go func() { select {} }()
	}
	_ = conn.Close()
	return time.Since(begin)
}

func (r *relay) setConnected(is bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.isConnected = is
}

func (r *relay) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	if r.flaw == "has timers" {
		go time.Sleep(time.Minute)
	}
	value, err := io.ReadAll(request.Body)
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case err != nil || !r.isConnected:
		http.Error(w, "not now", http.StatusMisdirectedRequest)
	case request.Method == http.MethodPut:
		r.values[request.URL.Path] = string(value)
	default:
		fmt.Fprint(w, r.values[request.URL.Path])
	}
}
