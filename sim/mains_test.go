package sim_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"
	"time"

	"tribune/impl/host"
	"tribune/sim"
	"tribune/sim/trace"
)

// An ordinary program, with package-level variables, flags, the default mux and log.Fatalln.

var (
	name     = flag.String("name", "", "name of this process")
	requests int
	mu       sync.Mutex
)

func ordinaryMain() {
	flag.Parse()
	http.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		requests++
		time.Sleep(time.Millisecond) // so that other requests wait for the lock
		fmt.Fprintf(w, "%s %d", *name, requests)
	})
	term := make(chan os.Signal, 1)
	signal.Notify(term, syscall.SIGTERM)
	go func() {
		<-term
		log.SetFlags(0)
		log.Fatalln("terminated after", requests)
	}()
	fmt.Println(http.ListenAndServe(":80", nil))
}

// mains runs one program on several nodes. Each node has its own variables.
func mains(s *fixture) {
	a, b := s.node("a"), s.node("b")
	for _, n := range []*sim.Node{a, b} {
		n.Exec(sim.Main{Func: ordinaryMain, Args: []string{"-name", n.Name()}})
	}
	client := s.node("client")
	expectResponse := func(want string) {
		output := s.run(client, func() {
			for _, node := range []string{"a", "b", "a"} {
				var wg sync.WaitGroup
				for range 3 {
					wg.Go(func() {
						if r, err := http.Get("http://" + node); err != nil {
							fmt.Println(err)
						} else {
							check("close", r.Body.Close())
						}
					})
				}
				wg.Wait()
			}
			for _, node := range []string{"a", "b"} {
				r, err := http.Get("http://" + node)
				check("get", err)
				text := make([]byte, 9)
				n, _ := r.Body.Read(text)
				fmt.Print(string(text[:n]), " ")
			}
		})
		if output != want {
			s.errorf("the client prints %q, want %q", output, want)
		}
	}
	expectResponse("a 7 b 4 ")
	b.Kill()
	b.Exec(sim.Main{Func: ordinaryMain, Args: []string{"-name", "new"}})
	expectResponse("a 14 new 4 ")
	var exit *sim.ExitError
	if err := a.Stop(time.Minute); !errors.As(err, &exit) || exit.Status != 1 || exit.Said != "terminated after 14" {
		s.errorf("a.Stop() = %v, want exit status 1 after 14 requests", err)
	}
	if !b.Running() || requests != 0 {
		s.errorf("b.Running() = %v, requests outside any node = %d; want true and 0", b.Running(), requests)
	}
}

// run runs a program on a node and returns its output.
func (s *fixture) run(n *sim.Node, f func()) string {
	before := len(s.recording.Recent())
	n.Exec(sim.Main{Func: f})
	n.Wait()
	if err := n.Err(); err != nil {
		s.errorf("%s: Err() = %v, want nil", n.Name(), err)
	}
	var lines []string
	for _, e := range s.recording.Recent()[before:] {
		if e.Kind == trace.Log && e.Node == n.Name() {
			lines = append(lines, e.Text)
		}
	}
	return strings.Join(lines, "\n")
}

// processExits tests Node.Err after a process returns, exits, panics or sends itself a fatal signal.
func processExits(s *fixture) {
	n := s.node("n")
	for want, f := range map[string]func(){
		"<nil>":                      func() {},
		"exit status 3":              func() { os.Exit(3) },
		"panic: no":                  func() { panic("no") },
		"signal: killed":             func() { check("kill", syscall.Kill(os.Getpid(), syscall.SIGKILL)) },
		"signal: hangup":             func() { check("kill", syscall.Kill(0, syscall.SIGHUP)) },
		"exit status 1, after: 2000": func() { log.Fatal("x") }, // the log line starts with the date
	} {
		n.Exec(sim.Main{Func: f})
		n.Wait()
		if got := fmt.Sprint(n.Err()); got != want && !strings.HasPrefix(got, want+"/") {
			s.errorf("Err() = %q, want %q", got, want)
		}
	}
	s.run(n, func() { fmt.Println("a line of an earlier process") })
	n.Start(func(context.Context, host.Host, *slog.Logger) error {
		os.Exit(1)
		return nil
	})
	n.Wait()
	expect(s, "the error of a program that prints nothing", fmt.Sprint(n.Err()), "exit status 1")
}

// syncedFile tests that a file synced through package os survives a power failure.
func syncedFile(s *fixture) {
	n := s.node("n")
	s.run(n, func() {
		check("mkdir", os.MkdirAll("/data", 0o755))
		for _, d := range []string{"/", "/data"} {
			f, err := os.Open(d)
			check("open", err)
			check("sync", f.Sync())
		}
		f, err := os.Create("/data/synced")
		check("create", err)
		_, err = f.WriteString("here")
		check("write", errors.Join(err, f.Sync()))
		d, err := os.Open("/data")
		check("sync", errors.Join(err, d.Sync()))
	})
	n.Crash()
	if output := s.run(n, func() {
		b, err := os.ReadFile("/data/synced")
		fmt.Println(string(b), err)
	}); output != "here <nil>" {
		s.errorf("ReadFile of the synced file after a power failure = %q, want %q", output, "here <nil>")
	}
}

// leakedConnection tests that the garbage collector closes a leaked connection.
func leakedConnection(s *fixture) {
	server, client := s.node("server"), s.node("client")
	server.Exec(sim.Main{Func: func() {
		l, err := net.Listen("tcp", ":1")
		check("listen", err)
		c, err := l.Accept()
		check("accept", err)
		_, err = c.Read(make([]byte, 1))
		fmt.Println("read:", err)
		select {}
	}})
	client.Exec(sim.Main{Func: func() {
		_, err := net.Dial("tcp", "server:1")
		check("dial", err)
		select {}
	}})
	time.Sleep(time.Second)
	s.Live() // collects garbage
	time.Sleep(time.Second)
	if output := s.lines(trace.Log); !strings.Contains(output, "read: EOF") {
		s.errorf("the server printed %q, want EOF from the leaked connection", output)
	}
}

// linkedPrograms runs two programs that define the same flag and the same route.
func linkedPrograms(s *fixture) {
	a, b, c := s.node("a"), s.node("b"), s.node("c")
	a.Exec(sim.Main{Package: "tribune/sim/testdata/greeter", Args: []string{"-name", "ada"}})
	b.Exec(sim.Main{Package: "tribune/sim/testdata/counter", Args: []string{"-name", "1000"}})
	c.Exec(sim.Main{Package: "tribune/sim/testdata/greeter"})
	time.Sleep(time.Second)
	output := s.run(s.node("client"), func() {
		for _, node := range []string{"a", "b", "a", "b", "c"} {
			r, err := http.Get("http://" + node)
			if err != nil {
				fmt.Println(err)
				continue
			}
			text, err := io.ReadAll(r.Body)
			fmt.Printf("%s, %v; ", text, errors.Join(err, r.Body.Close()))
		}
	})
	const want = "ada greets 1, <nil>; 1101, <nil>; ada greets 2, <nil>; 1102, <nil>; nobody greets 1, <nil>; "
	if output != want {
		s.errorf("the client prints %q, want %q\n%s%s", output, want, s.lines(trace.Life), s.lines(trace.Log))
	}
}

// ipVersions tests nodes with IPv4 addresses, with IPv6 addresses, and with both.
func ipVersions(s *fixture) {
	ipv4, ipv6 := netip.MustParseAddr("10.0.1.1"), netip.MustParseAddr("fd00::1")
	both := s.AddNode(sim.NodeConfig{Name: "both", Addrs: []netip.Addr{ipv4, ipv6}})
	both.Exec(sim.Main{Func: func() {
		addrs, err := net.InterfaceAddrs()
		fmt.Println(addrs, err)
		log.Fatal(http.ListenAndServe(":80", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			fmt.Fprint(w, r.RemoteAddr)
		})))
	}})
	time.Sleep(time.Second)
	if output := s.lines(trace.Log); !strings.Contains(output, "[127.0.0.1/8 ::1/128 10.0.1.1/16 fd00::1/64] <nil>") {
		s.errorf("InterfaceAddrs() printed %q, want both loopback addresses, %v and %v", output, ipv4, ipv6)
	}
	expectResponse := func(n *sim.Node, url, want string) {
		output := s.run(n, func() {
			r, err := http.Get(url)
			if err != nil {
				fmt.Println(err)
				return
			}
			text, err := io.ReadAll(r.Body)
			host, _, _ := net.SplitHostPort(string(text))
			fmt.Println(host, errors.Join(err, r.Body.Close()))
		})
		if !strings.HasSuffix(output, want) {
			s.errorf("on %s, http.Get(%q) printed %q, want suffix %q", n.Name(), url, output, want)
		}
	}
	v4Only := s.AddNode(sim.NodeConfig{Name: "ipv4", Addrs: []netip.Addr{netip.MustParseAddr("10.0.1.2")}})
	v6Only := s.AddNode(sim.NodeConfig{Name: "ipv6", Addrs: []netip.Addr{netip.MustParseAddr("fd00::2")}})
	expectResponse(v4Only, "http://both", "10.0.1.2 <nil>")
	expectResponse(v4Only, "http://[fd00::1]", "connect: network is unreachable")
	expectResponse(v6Only, "http://both", "fd00::2 <nil>")
	expectResponse(v6Only, "http://10.0.1.1", "connect: network is unreachable")
}

// directoryEntriesPersist tests that links and the name of a Unix socket outlive their process and, once synced,
// survive a power failure.
func directoryEntriesPersist(s *fixture) {
	n := s.node("n")
	s.run(n, func() {
		_, err := net.Listen("unix", "/tmp/socket")
		check("listen", err)
		f, err := os.Create("/tmp/file")
		check("create", err)
		_, err = f.WriteString("text")
		check("write", errors.Join(err, os.Link("/tmp/file", "/tmp/other"), os.Symlink("other", "/tmp/link"), f.Sync()))
		d, err := os.Open("/tmp")
		check("sync", errors.Join(err, d.Sync()))
		check("remove", os.Remove("/tmp/file")) // not synced: a power failure may undo it
	})
	observe := func() {
		_, err := net.Listen("unix", "/tmp/socket")
		fmt.Println(errors.Is(err, syscall.EADDRINUSE))
		b, err := os.ReadFile("/tmp/link")
		fmt.Println(string(b), err)
	}
	const want = "true\ntext <nil>"
	if output := s.run(n, observe); output != want {
		s.errorf("the next process prints %q, want %q", output, want)
	}
	n.Crash()
	if output := s.run(n, observe); output != want {
		s.errorf("after the power failure the process prints %q, want %q", output, want)
	}
}
