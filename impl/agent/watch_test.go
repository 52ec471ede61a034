package agent_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	capi "github.com/hashicorp/consul/api"

	"tribune/impl/base/system"
	"tribune/netmodel"
)

// handlerRecorder records the watch handlers that ran, each as "command < stdin".
type handlerRecorder struct {
	mu       sync.Mutex
	commands []string
}

func (h *handlerRecorder) run(_ context.Context, c system.Command) (int, error) {
	input, err := io.ReadAll(c.Stdin)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.commands = append(h.commands, strings.Join(c.Args, " ")+" < "+strings.TrimSpace(string(input)))
	return 0, err
}

// drain returns the recorded commands and clears the list.
func (h *handlerRecorder) drain() []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	commands := h.commands
	h.commands = nil
	return commands
}

// machineWithHandlers returns machine i, and makes h record the commands of all machines.
func (w world) machineWithHandlers(i int, h *handlerRecorder) machine {
	m := w.machine(i)
	w.lab.Commands = h.run
	return m
}

const keyWatch = `watches = [{ type = "key", key = "k", args = ["on-change"] }]`

func TestConfiguredWatch(t *testing.T) {
	inWorld(t, func(w world) {
		var recorder handlerRecorder
		m := w.machineWithHandlers(1, &recorder)
		m.writeEtcFile("/etc/a.hcl", keyWatch)
		a := m.startFrom("/etc/a.hcl")
		m.waitReady(a)
		m.wantBody(a, "PUT", "/v1/kv/k", "one", "true")
		w.eventually(time.Minute, func() error {
			if got := recorder.drain(); len(got) == 0 || !strings.Contains(got[len(got)-1], `"Value":"b25l"`) {
				return fmt.Errorf("the handler received %q, want the value \"one\" last", got)
			}
			return nil
		})
		w.must(m.client(a).Agent().Reload())
		m.wantBody(a, "PUT", "/v1/kv/other", "x", "true")
		w.close(a)
		a = m.startFrom("/etc/a.hcl")
		m.waitReady(a)
		time.Sleep(time.Minute)
		if got := recorder.drain(); len(got) != 0 {
			w.Errorf("handlers run after a reload and a restart without a change of the key = %q, want none", got)
		}
		m.wantBody(a, "PUT", "/v1/kv/k", "two", "true")
		time.Sleep(time.Second)
		if got := recorder.drain(); len(got) != 1 || !strings.HasPrefix(got[0], "on-change < ") {
			w.Errorf("handlers run after PUT /v1/kv/k = %q, want on-change once", got)
		}
		m.writeEtcFile("/etc/a.hcl", "")
		w.must(m.client(a).Agent().Reload())
		m.wantBody(a, "PUT", "/v1/kv/k", "three", "true")
		time.Sleep(time.Second)
		if got := recorder.drain(); len(got) != 0 {
			w.Errorf("handlers run after the watch was removed = %q, want none", got)
		}
		m.writeEtcFile("/etc/a.hcl", `watches = [{ type = "key" }]`)
		if err := m.client(a).Agent().Reload(); err == nil || !strings.Contains(err.Error(), "watches: entry 1") {
			w.Errorf("Reload() with an invalid watch = %v, want an error that names entry 1", err)
		}
		w.close(a)
	})
}

func TestReloadDuringStart(t *testing.T) {
	inWorld(t, func(w world) {
		var recorder handlerRecorder
		m := w.machineWithHandlers(1, &recorder)
		m.disk.Slow(netmodel.Constant(time.Second))
		m.writeEtcFile("/etc/a.hcl", keyWatch)
		c, err := capi.NewClient(&capi.Config{Address: "127.0.0.1:8500",
			HttpClient: &http.Client{Transport: &http.Transport{DialContext: m.Network().Dial, DisableKeepAlives: true}}})
		w.must(err)
		reloaded := make(chan error)
		go func() {
			err := c.Agent().Reload()
			for ; errors.Is(err, syscall.ECONNREFUSED); err = c.Agent().Reload() {
				time.Sleep(time.Millisecond)
			}
			reloaded <- err
		}()
		a := m.startFrom("/etc/a.hcl")
		if err := <-reloaded; err != nil {
			w.Error(err)
		}
		m.waitReady(a)
		m.wantBody(a, "PUT", "/v1/kv/k", "one", "true")
		time.Sleep(time.Minute)
		if got := recorder.drain(); len(got) == 0 || !strings.Contains(got[len(got)-1], `"Value":"b25l"`) {
			w.Errorf("handlers run after PUT /v1/kv/k = %q, want the last to receive the value \"one\"", got)
		}
		w.close(a)
	})
}

func TestEventFilters(t *testing.T) {
	inWorld(t, func(w world) {
		machines, servers := w.startServers(1)
		m := w.machine(9)
		a := m.start(joinServers(1, false))
		m.waitReady(a)
		w.must(m.client(a).Agent().ServiceRegister(&capi.AgentServiceRegistration{Name: "web", Tags: []string{"v1"}}))
		listEvents := func(c *capi.Client) string {
			events, _, err := c.Event().List("", nil)
			w.must(err)
			var names []string
			for _, e := range events {
				names = append(names, e.Name+"="+string(e.Payload))
			}
			return strings.Join(names, " ")
		}
		server, client := machines[0].client(servers[0]), m.client(a)
		for _, e := range []*capi.UserEvent{
			{Name: "all", Payload: []byte("1")},
			{Name: "node", NodeFilter: "^m1$"},
			{Name: "service", ServiceFilter: "web", TagFilter: "v1"},
			{Name: "none", ServiceFilter: "web", TagFilter: "v2"},
		} {
			if _, _, err := client.Event().Fire(e, nil); err != nil {
				w.Error(err)
			}
			time.Sleep(2 * time.Second)
		}
		if got := listEvents(server); got != "all=1 node=" {
			w.Errorf("Event().List() on the server = %q, want all=1 node=", got)
		}
		if got := listEvents(client); got != "all=1 service=" {
			w.Errorf("Event().List() on the client agent = %q, want all=1 service=", got)
		}
		w.close(a)
		w.close(servers[0])
	})
}
