package first

import (
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

func TestAnalyze(t *testing.T) {
	for name, c := range map[string]struct {
		source string
		want   Program
	}{
		"flags": {`package main
import ("flag"; "net/http")
var addr = flag.String("addr", "localhost:9090", "")
func main() {
	flag.StringVar(new(string), "name", "x", "")
	http.HandleFunc("GET /users/{id}", nil)
	http.HandleFunc("POST /users", nil)
	http.Handle("/{$}", nil)
	http.ListenAndServe(*addr, nil)
}`, Program{Port: "9090", Args: []string{"-addr", ":9090"},
			Requests: []Request{{"GET", "/"}, {"POST", "/users"}, {"GET", "/users/1"}}}},
		"environment": {`package main
import "os"
func main() { r := New(); r.GET("/ping", nil); r.Run(":" + os.Getenv("PORT")) }`,
			Program{Port: "8080", Env: []string{"PORT=8080"}, Requests: []Request{{"GET", "/ping"}}}},
		"methods in handlers": {`package main
func main() {
	http.HandleFunc("/notes", func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost || r.Method == "PUT" {}
	})
	http.ListenAndServe(":80", nil)
}`, Program{Port: "80", Requests: []Request{{"GET", "/notes"}, {"POST", "/notes"}, {"PUT", "/notes"}}}},
		"address in http.Server": {`package main
const address = "localhost:8081"
func main() { db.Open("db.example.com:5432"); s := http.Server{Addr: address}; s.ListenAndServe() }`,
			Program{Port: "8081", Loopback: "localhost:8081"}},
		"port flag": {`package main
func main() { p := flag.Int("http-port", 8082, "port"); http.ListenAndServe(fmt.Sprintf(":%d", *p), nil) }`,
			Program{Port: "8082"}},
		"port inside another word": {`package main
func main() { flag.Int("report", 10, ""); flag.Int("export-batch", 20, ""); flag.Int("listenPort", 8083, "") }`,
			Program{Port: "8083"}},
		"port flag in one word": {`package main
func main() { flag.Int("maxImports", 10, ""); flag.Int("adminport", 8084, "") }`,
			Program{Port: "8084"}},
		"flag for peers before that for clients": {`package main
func main() { flag.String("raft-addr", "localhost:7000", ""); flag.Int("gossipPort", 7946, ""); flag.String("addr", ":80", "") }`,
			Program{Port: "80", Args: []string{"-raft-addr", ":7000"}}},
		"port in the list of peers": {`package main
func main() { cfg.LPUrls = urls(":2380"); cfg.LCUrls = urls(":2379"); cfg.InitialCluster = "a=http://a:2380" }`,
			Program{Port: "2379"}},
		"only a port for peers": {"package main\nfunc main() { start(Config{PeerAddr: \":2380\"}) }", Program{}},
		"peers use the port of the routes": {`package main
const address, peers = ":80", 2
var clusterNodes = "a:80,b:80"
func main() { http.HandleFunc("GET /x", nil); serve(address) }`, Program{Port: "80", Requests: []Request{{"GET", "/x"}}}},
		"fixed address": {"package main\nfunc main() { net.Listen(\"tcp\", \":7000\") }", Program{Port: "7000"}},
		"empty main":    {"package main\nfunc main() {}", Program{}},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			if err := os.WriteFile(filepath.Join(dir, "main.go"), []byte(c.source), 0o600); err != nil {
				t.Fatal(err)
			}
			c.want.Dir = dir
			p, err := Analyze(dir)
			p.flags, p.fields, p.sourceMethods, p.addresses, p.urls, p.peerPorts = nil, nil, nil, nil, nil, nil
			if err != nil || !reflect.DeepEqual(p, c.want) {
				t.Errorf("Analyze() = %+v, %v; want %+v", p, err, c.want)
			}
			for _, p.Import = range []string{"", "example.com/cmd/server"} {
				text, err := p.Test()
				if err != nil {
					t.Fatal(err)
				}
				if _, err := parser.ParseFile(token.NewFileSet(), "world_test.go", text, 0); err != nil {
					t.Error(err)
				}
				if !strings.Contains(string(text), p.Import) {
					t.Errorf("Test() =\n%s\nwant it to contain %q", text, p.Import)
				}
			}
		})
	}
}

func TestInstructionsSayIfNoResponseIsChecked(t *testing.T) {
	for _, c := range []struct {
		requests []Request
		want     bool
	}{
		{[]Request{{"POST", "/tickets"}, {"GET", "/healthz"}}, true},
		{[]Request{{"GET", "/settings"}}, true},
		{[]Request{{"POST", "/notes"}, {"GET", "/notes"}}, false},
	} {
		p := Program{Dir: ".", Workload: Routes, Port: "80", Requests: c.requests}
		if got := p.instructions(File, OwnModule, ""); strings.Contains(got, "checks no response") != c.want {
			t.Errorf("instructions() for %v =\n%s\nwant a warning: %t", c.requests, got, c.want)
		}
	}
}

func TestInstructionsSayWhatWasNotFound(t *testing.T) {
	p := Program{Dir: ".", Workload: Routes, peerPorts: []string{"2380"}}
	for _, want := range []string{"found no routes", "found no port for clients in the source (2380 seems"} {
		if got := p.instructions(File, OwnModule, ""); !strings.Contains(got, want) {
			t.Errorf("instructions() =\n%s\nwant %q in it", got, want)
		}
	}
	p.Port, p.Requests = "80", []Request{{"GET", "/x"}}
	if got := p.instructions(File, OwnModule, ""); strings.Contains(got, "found no") {
		t.Errorf("instructions() with a port and a route =\n%s\nwant nothing to be missing", got)
	}
}

func TestBodyHasJSONStringFields(t *testing.T) {
	dir := t.TempDir()
	source := "package main\ntype note struct { ID int `json:\"id\"`; Text string `json:\"text,omitempty\"`; Tag string `json:\"tag\"` }\n" +
		"func main() {}"
	if err := os.WriteFile(filepath.Join(dir, "main.go"), []byte(source), 0o600); err != nil {
		t.Fatal(err)
	}
	p, err := Analyze(dir)
	if want := "`{\"text\":\"` + o.Value + `\",\"tag\":\"` + o.Value + `\"}`"; err != nil || p.Body() != want {
		t.Errorf("Body() = %s, %v; want %s", p.Body(), err, want)
	}
}

func TestCommands(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"go.mod":           "module x",
		"x.go":             "package x",
		"cmd/b/main.go":    "package main\nfunc main() {}",
		"cmd/a/main.go":    "package main\nfunc main() {}",
		"cmd/a/x_test.go":  "package main\nfunc TestMain(m *testing.M) {}",
		"cmd/b/x_test.go":  "package main_test\nfunc TestMain(m *testing.M) {}",
		"vendor/v/main.go": "package main\nfunc main() {}",
		"broken/main.go":   "package main\nfunc main( {}",
	} {
		if err := os.MkdirAll(filepath.Join(dir, filepath.Dir(name)), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	a, b := filepath.Join(dir, "cmd", "a"), filepath.Join(dir, "cmd", "b")
	if found, err := Commands(dir); err != nil || !reflect.DeepEqual(found, []string{a, b}) {
		t.Errorf("Commands() = %v, %v; want [%s %s]", found, err, a, b)
	}
	for _, command := range []string{a, b} {
		if p, err := Analyze(command); err != nil || !strings.HasSuffix(p.Tests, "x_test.go") {
			t.Errorf("Analyze(%s) = %+v, %v; want Tests to name x_test.go", command, p, err)
		}
	}
	if _, err := Analyze(dir); err == nil {
		t.Error("Analyze() of a library package succeeded, want an error")
	}
}
