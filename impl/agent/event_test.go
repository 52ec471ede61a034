package agent_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	capi "github.com/hashicorp/consul/api"

	"tribune/impl/config"
)

// TestEventsWithOfficialClient fires events on one agent and lists them on another.
func TestEventsWithOfficialClient(t *testing.T) {
	inWorld(t, func(w world) {
		m1, m2 := w.machine(1), w.machine(2)
		a1 := m1.start()
		defer w.close(a1)
		a2 := m2.start(func(c *config.Config) {
			c.BootstrapExpect = 0
			c.Join.Retry = []string{m1.addr.String()}
		})
		defer w.close(a2)
		time.Sleep(5 * time.Second)
		sender, receiver := m1.client(a1).Event(), m2.client(a2).Event()
		first, _, err := sender.Fire(&capi.UserEvent{Name: "deploy", Payload: []byte("v1")}, nil)
		if err != nil {
			w.Fatal(err)
		}
		if _, _, err := sender.Fire(&capi.UserEvent{Name: "deploy", NodeFilter: "^m1$"}, nil); err != nil {
			w.Fatal(err)
		}
		time.Sleep(5 * time.Second)
		list, meta, err := receiver.List("deploy", nil)
		if err != nil || len(list) != 1 || list[0].ID != first || string(list[0].Payload) != "v1" ||
			list[0].LTime == 0 || list[0].Version != 1 || meta.LastIndex != receiver.IDToIndex(first) {
			w.Fatalf("List() = %+v, %+v, %v; want only the first event, and IDToIndex(its ID) as index", list, meta, err)
		}
		if list, _, err := sender.List("deploy", nil); err != nil || len(list) != 2 {
			w.Errorf("List(deploy) = %+v, %v; want two events", list, err)
		}
		time.AfterFunc(30*time.Second, func() {
			if _, _, err := sender.Fire(&capi.UserEvent{Name: "deploy"}, nil); err != nil {
				w.Error(err)
			}
		})
		start := time.Now()
		list, meta, err = receiver.List("deploy", &capi.QueryOptions{WaitIndex: meta.LastIndex, WaitTime: time.Minute})
		if took := time.Since(start); err != nil || len(list) != 2 ||
			meta.LastIndex != receiver.IDToIndex(list[1].ID) || took < 30*time.Second || took > 40*time.Second {
			w.Errorf("blocking List() = %+v, %+v, %v after %v; want two events and the last one's index after 30s to 40s",
				list, meta, err, took)
		}
		if _, _, err := sender.Fire(&capi.UserEvent{Name: "large", Payload: slices.Repeat([]byte("x"), 512)},
			nil); err == nil || !strings.Contains(err.Error(), "413") {
			w.Errorf("Fire() with 512 bytes of payload = %v, want status 413", err)
		}
	})
}
