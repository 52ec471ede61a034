package browser

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/chromedp"
)

// binary is the path of the agent's executable.
var binary string

func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "tribune-browser")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)
	binary = filepath.Join(dir, "tribune")
	if out, err := goCommand("build", "-o", binary, "./cmd/tribune"); err != nil {
		panic(fmt.Sprintf("build the agent: %v\n%s", err, out))
	}
	m.Run()
}

const (
	managementToken = "11111111-1111-4111-8111-111111111111"

	formCookie  = "tribune_form"
	tokenCookie = "tribune_token"

	// serverConfig configures a single-server cluster, whose leader cannot change under load.
	serverConfig = `server = true bootstrap = true performance { raft_multiplier = 1 } `
	aclConfig    = `primary_datacenter = "dc1" acl { enabled = true default_policy = "deny" tokens {
		initial_management = "` + managementToken + `" agent = "` + managementToken + `" } } `
)

// agent is a running agent process. Each has a random loopback address and uses ports below the
// ephemeral range, to avoid port conflicts.
type agent struct {
	t       *testing.T
	ip, url string
	args    []string
	kill    func()
	log     *bytes.Buffer // may be read after kill
}

func startAgent(t *testing.T, name, config string) *agent {
	t.Helper()
	// Three digits in each octet give the address the same width in every run.
	ip := fmt.Sprintf("127.%d.%d.%d", 100+rand.IntN(150), 100+rand.IntN(150), 100+rand.IntN(150))
	a := &agent{t: t, ip: ip, url: "http://" + ip + ":28500", args: []string{
		"agent", "-ui", "-node", name, "-bind", ip, "-client", ip, "-data-dir", t.TempDir(), "-hcl", config,
		"-hcl", "ports { http = 28500 dns = -1 server = 28300 serf_lan = 28301 serf_wan = 28302 }",
	}}
	a.start()
	a.await("/v1/health/node/"+name, "passing")
	return a
}

func (a *agent) start() {
	a.t.Helper()
	var log bytes.Buffer
	a.log = &log
	cmd := exec.Command(binary, a.args...)
	cmd.Stdout, cmd.Stderr = &log, &log
	if err := cmd.Start(); err != nil {
		a.t.Fatal(err)
	}
	a.kill = sync.OnceFunc(func() {
		_ = cmd.Process.Kill() // if it has already exited, its log shows why
		_ = cmd.Wait()
		if a.t.Failed() {
			a.t.Logf("end of the log of %s:\n%s", a.ip, log.Bytes()[max(log.Len()-1000, 0):])
		}
	})
	a.t.Cleanup(a.kill)
}

func (a *agent) tryCall(method, path, body string) (string, error) {
	r, err := http.NewRequest(method, a.url+path, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	r.Header.Set("X-Consul-Token", managementToken)
	resp, err := http.DefaultClient.Do(r)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	b, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s %s: %s: %s", method, path, resp.Status, b)
	}
	return string(b), err
}

// call sends a request to the API and returns the response body. It fails the test unless the status is 200.
func (a *agent) call(method, path, body string) string {
	a.t.Helper()
	got, err := a.tryCall(method, path, body)
	if err != nil {
		a.t.Fatal(err)
	}
	return got
}

// await waits until the response to a GET contains want.
func (a *agent) await(path, want string) {
	a.t.Helper()
	eventually(a.t, func() error {
		if got, err := a.tryCall("GET", path, ""); err != nil || !strings.Contains(got, want) {
			return fmt.Errorf("GET %s = %.500q, %v; want %q in it", path, got, err, want)
		}
		return nil
	})
}

// create sends a PUT and returns the IDs in the response.
func (a *agent) create(path, body string) (ids struct{ ID, AccessorID, SecretID string }) {
	a.t.Helper()
	if err := json.Unmarshal([]byte(a.call("PUT", path, body)), &ids); err != nil {
		a.t.Fatal(err)
	}
	return ids
}

// register registers an instance with a check on the node app-N, where N is node.
func (a *agent) register(node int, service, status, output string) {
	a.t.Helper()
	a.call("PUT", "/v1/catalog/register", fmt.Sprintf(`{
		"Node": "app-%[1]d", "Address": "10.0.1.%[1]d", "NodeMeta": {"rack": "r%[1]d"},
		"Service": {"Service": %[2]q, "Port": 8080, "Tags": ["v2", "http"], "Meta": {"runbook": "https://example.com/%[2]s"}},
		"Check": {"CheckID": %[2]q, "Name": "Readiness", "ServiceID": %[2]q, "Status": %[3]q, "Output": %[4]q,
			"Definition": {"HTTP": "http://10.0.1.%[1]d:8080/ready", "Interval": "10s"}}}`, node, service, status, output))
}

// page returns an action that opens a UI page of the datacenter dc1.
func (a *agent) page(path string) chromedp.Action[chromedp.Void] {
	return chromedp.Navigate(a.url + "/ui/dc1/" + path)
}

func (a *agent) signIn(b *tab, secret string) {
	a.t.Helper()
	b.do(a.page("sign-in"))
	b.press("[name=secret]", secret+"\r")
	b.await("nav [aria-current]", "Health")
	b.await("header", "Sign out")
}
