package first

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestGeneratedTestRoutes(t *testing.T) {
	for _, c := range []struct{ name, routes, code, sent, agree string }{
		{"internal names",
			"GET /healthz,POST /internal/put,POST /v1/raft/append-entries,PUT /_copy,GET /kv/{k},PUT /kv/{k}", "",
			"GET /kv/1,PUT /kv/1", "/kv/1"},
		{"sent to peers", "POST /copy/{k},POST /push,GET /about,GET /notes,POST /notes",
			`http.Post("http://"+peer+"/copy/"+key, "", nil); fmt.Sprintf("http://%s/push?n=%d", peer, 1)`,
			"GET /about,GET /notes,POST /notes", "/notes"},
		{"forwarded to the leader", "GET /kv/{k},PUT /kv/{k}", `http.NewRequest("PUT", leader+"/kv/"+key, nil)`,
			"GET /kv/1,PUT /kv/1", "/kv/1"},
		{"status of a resource", "GET /status,GET /orders/{id}/status", "", "GET /orders/1/status", "/orders/1/status"},
		{"only probes", "/healthz,POST /admin/reset", `_ = "POST"`, "GET /healthz", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			source := "package main\nfunc main() {\n" + c.code + "\n"
			for route := range strings.SplitSeq(c.routes, ",") {
				source += `http.HandleFunc("` + route + "\", nil)\n"
			}
			dir := t.TempDir()
			if err := os.WriteFile(filepath.Join(dir, "main.go"), []byte(source+"}"), 0o600); err != nil {
				t.Fatal(err)
			}
			p, err := Analyze(dir)
			if err != nil {
				t.Fatal(err)
			}
			text, err := p.Test()
			if err != nil {
				t.Fatal(err)
			}
			var sent []string
			for _, m := range regexp.MustCompile(`\t\{Kind: "(\w+)", Key: "([^"]*)"`).FindAllSubmatch(text, -1) {
				sent = append(sent, string(m[1])+" "+string(m[2]))
			}
			agree := ""
			if m := regexp.MustCompile(`// Agree: .* Key: "(.*)"`).FindSubmatch(text); m != nil {
				agree = string(m[1])
			}
			if got := strings.Join(sent, ","); got != c.sent || agree != c.agree {
				t.Errorf("Test() generated a test that sends %s and suggests Agree on %q, want %s and %q",
					got, agree, c.sent, c.agree)
			}
		})
	}
}

// LostWrites compares no nodes, and a client stays with its node unless generate moves it.
func TestRoutesTestNoticesReplicasAndDeafNodes(t *testing.T) {
	text, err := Program{Workload: Routes}.Test()
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"Consistency: harness.Independent,", "c.At = c.Nodes["} {
		if !strings.Contains(string(text), want) {
			t.Errorf("Test() =\n%s\nwant %q in it", text, want)
		}
	}
}
