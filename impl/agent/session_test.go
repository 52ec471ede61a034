package agent_test

import (
	"strings"
	"testing"
	"time"

	capi "github.com/hashicorp/consul/api"
)

// TestSessionsWithOfficialClient creates, reads, renews and destroys a session.
func TestSessionsWithOfficialClient(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start()
		defer w.close(a)
		m.waitReady(a)
		time.Sleep(time.Second) // the leader registers its own node
		sessions := m.client(a).Session()
		id, _, err := sessions.Create(&capi.SessionEntry{Name: "mine", TTL: "30s", LockDelay: 5 * time.Second,
			Behavior: "delete"}, nil)
		if err != nil {
			w.Fatal(err)
		}
		s, meta, err := sessions.Info(id, nil)
		if err != nil || s.Name != "mine" || s.Node != "m1" || s.TTL != "30s" || s.LockDelay != 5*time.Second ||
			s.Behavior != "delete" || len(s.NodeChecks) != 1 || s.NodeChecks[0] != "serfHealth" || meta.LastIndex == 0 {
			w.Errorf("Info() = %+v, %+v, %v; want the created session", s, meta, err)
		}
		if s, _, err := sessions.Renew(id, nil); err != nil || s.ID != id {
			w.Errorf("Renew() = %+v, %v; want the session", s, err)
		}
		if l, _, err := sessions.Node("M1", nil); err != nil || len(l) != 1 {
			w.Errorf("Node(M1) = %+v, %v; want one session", l, err)
		}
		if l, _, err := sessions.List(nil); err != nil || len(l) != 1 {
			w.Errorf("List() = %+v, %v; want one session", l, err)
		}
		if _, err := sessions.Destroy(id, nil); err != nil {
			w.Error(err)
		}
		if s, _, err := sessions.Info(id, nil); s != nil || err != nil {
			w.Errorf("Info() after Destroy() = %+v, %v; want nil", s, err)
		}
		if s, _, err := sessions.Renew(id, nil); s != nil || err != nil {
			w.Errorf("Renew() after Destroy() = %+v, %v; want nil", s, err)
		}
	})
}

// TestLockWithOfficialClient has two goroutines contend for a lock. The second one waits until the first
// unlocks, and then loses the lock when its session is destroyed.
func TestLockWithOfficialClient(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start()
		defer w.close(a)
		m.waitReady(a)
		time.Sleep(time.Second) // the leader registers its own node
		c := m.client(a)
		acquire := func(holder string) (*capi.Lock, <-chan struct{}) {
			l, err := c.LockOpts(&capi.LockOptions{Key: "service/leader", Value: []byte(holder), SessionTTL: "10s",
				LockDelay: time.Second})
			if err != nil {
				w.Fatal(err)
			}
			lost, err := l.Lock(nil)
			if err != nil {
				w.Fatal(err)
			}
			return l, lost
		}
		first, _ := acquire("first")
		second := make(chan (<-chan struct{}))
		go func() {
			l, lost := acquire("second")
			second <- lost
			<-lost
			_ = l.Unlock() // the lock is already lost
			close(second)
		}()
		time.Sleep(30 * time.Second)
		select {
		case <-second:
			w.Fatal("the second Lock() returned while the first holder has the lock, want it to block")
		default:
		}
		if err := first.Unlock(); err != nil {
			w.Fatal(err)
		}
		lost := <-second
		pair, _, err := c.KV().Get("service/leader", nil)
		if err != nil || string(pair.Value) != "second" || pair.LockIndex != 2 {
			w.Errorf("Get() = %+v, %v; want the value second with LockIndex 2", pair, err)
		}
		if _, err := c.Session().Destroy(pair.Session, nil); err != nil {
			w.Fatal(err)
		}
		<-lost
		<-second
	})
}

func TestSessionResponses(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start()
		defer w.close(a)
		m.waitReady(a)
		time.Sleep(time.Second) // the leader registers its own node
		for body, want := range map[string]string{
			``: `"LockDelay":15000000000,"Behavior":"release","TTL":"",` +
				`"NodeChecks":["serfHealth"]`,
			`{}`:                                   `"LockDelay":15000000000`,
			`{"LockDelay": "7s", "TTL": "20s"}`:    `"LockDelay":7000000000,"Behavior":"release","TTL":"20s"`,
			`{"LockDelay": 8}`:                     `"LockDelay":8000000000`,
			`{"LockDelay": 9000000000}`:            `"LockDelay":9000000000`,
			`{"LockDelay": "2h"}`:                  `"LockDelay":7200000000000`,
			`{"Checks": []}`:                       `"NodeChecks":[]`,
			`{"Checks": [], "Name": "n"}`:          `"Name":"n"`,
			`{"node": "M1", "nodechecks": ["x"]}`:  "",
			`{"LockDelay": "soon"}`:                "",
			`{"LockDelay": []}`:                    "",
			`{"ServiceChecks": [{"ID": "none"}]}`:  "",
			`{"Node": "m1", "Behavior": "delete"}`: `"Behavior":"delete"`,
		} {
			status, response, err := m.request(a, "PUT", "/v1/session/create", body)
			if err != nil || (status == 200) != (want != "") {
				w.Errorf("PUT /v1/session/create %s = %d %s, %v; want success: %t",
					body, status, response, err, want != "")
			}
			if want == "" || status != 200 {
				continue
			}
			id := strings.Split(response, `"`)[3]
			if _, info, err := m.request(a, "GET", "/v1/session/info/"+id, ""); err != nil || !strings.Contains(info, want) {
				w.Errorf("GET /v1/session/info of the session created with %s = %s, %v; want it to contain %s",
					body, info, err, want)
			}
		}
		for _, c := range []struct {
			method, path string
			status       int
			want         string
		}{
			{"PUT", "/v1/session/destroy/", 400, "Missing session"},
			{"PUT", "/v1/session/destroy/none", 200, "true"},
			{"PUT", "/v1/session/renew/none", 404, "Session id 'none' not found"},
			{"GET", "/v1/session/info/none", 200, "[]"},
			{"GET", "/v1/session/node/", 400, "Missing node name"},
			{"PUT", "/v1/kv/k?acquire=none", 500, `raft apply failed: invalid session "none"`},
			{"PUT", "/v1/kv/k?acquire", 500, "raft apply failed: missing session"},
			{"PUT", "/v1/kv/k?release=none", 200, "false"},
		} {
			if status, response, err := m.request(a, c.method, c.path, ""); err != nil || status != c.status || response != c.want {
				w.Errorf("%s %s = %d %q, %v; want %d %q", c.method, c.path, status, response, err, c.status, c.want)
			}
		}
	})
}
