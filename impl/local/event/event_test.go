package event_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	capi "github.com/hashicorp/consul/api"
	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/go-uuid"
	"go.uber.org/goleak"
	"pgregory.net/rapid"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/local/event"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// pool is a group of agents; each fired event reaches all of them at once.
type pool struct {
	agents []*event.Events
	queues []chan api.RawEvent
	mu     sync.Mutex
	ltime  uint64
	fired  []api.RawEvent // all fired events
}

func (p *pool) fire(name string, payload []byte) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ltime++
	raw := api.RawEvent{Name: name, Payload: payload, LTime: p.ltime}
	p.fired = append(p.fired, raw)
	for _, q := range p.queues {
		q <- raw
	}
	return nil
}

// join adds an agent, which handles events until the test ends.
func (p *pool) join(t *testing.T, c event.Config) *event.Events {
	c.Fire = p.fire
	c.Logger = slog.New(slog.DiscardHandler)
	c.Datacenter = "dc1"
	e := event.New(c)
	q := make(chan api.RawEvent, event.QueueSize)
	p.agents, p.queues = append(p.agents, e), append(p.queues, q)
	go e.Run(t.Context(), q)
	return e
}

func fire(t *testing.T, e *event.Events, ev api.UserEvent) api.UserEvent {
	t.Helper()
	sent, err := e.EventFire(t.Context(), api.EventFireRequest{Event: ev})
	if err != nil {
		t.Fatal(err)
	}
	synctest.Wait()
	return sent
}

func list(t *testing.T, e *event.Events, r api.EventListRequest) (names []string, index uint64) {
	t.Helper()
	resp, err := e.EventList(t.Context(), r)
	if err != nil {
		t.Fatal(err)
	}
	for _, ev := range resp.Items {
		names = append(names, ev.Name)
	}
	return names, resp.Index
}

func TestFilters(t *testing.T) {
	services := []api.AgentService{{Service: "web", Tags: []string{"v1", "blue"}},
		{Service: "db", Tags: []string{"primary"}}}
	for _, c := range []struct {
		node, service, tag string
		want               string // the nodes that list the event
	}{
		{"", "", "", "web1 web2 db1"},
		{"^web", "", "", "web1 web2"},
		{"1", "", "", "web1 db1"},
		{"", "web", "", "web2"},
		{"", "d", "", "web2"},
		{"", "web", "^v", "web2"},
		{"", "web", "primary", ""},
		{"db1", "web", "", ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			var p pool
			for _, node := range []string{"web1", "web2", "db1"} {
				listServices := func() []api.AgentService { return services }
				if node == "db1" {
					listServices = func() []api.AgentService { return []api.AgentService{{Service: "other"}} }
				}
				if node == "web1" {
					listServices = nil
				}
				p.join(t, event.Config{Node: node, Services: listServices})
			}
			fire(t, p.agents[0], api.UserEvent{Name: "deploy", NodeFilter: c.node, ServiceFilter: c.service,
				TagFilter: c.tag})
			var reached []string
			for i, e := range p.agents {
				if got, _ := list(t, e, api.EventListRequest{}); len(got) == 1 {
					reached = append(reached, []string{"web1", "web2", "db1"}[i])
				}
			}
			if got := strings.Join(reached, " "); got != c.want {
				t.Errorf("node %q, service %q, tag %q: the event reached %q, want %q", c.node, c.service, c.tag, got,
					c.want)
			}
		})
	}
}

func TestInvalidEvents(t *testing.T) {
	for _, c := range []struct {
		event api.UserEvent
		dc    string
		kind  fault.Kind
		want  string
	}{
		{api.UserEvent{}, "", fault.Internal, "User event name is missing"},
		{api.UserEvent{Name: "a", TagFilter: "x"}, "", fault.Internal, "Cannot provide tag filter without service filter"},
		{api.UserEvent{Name: "a", NodeFilter: "("}, "", fault.Internal, "Invalid node filter: "},
		{api.UserEvent{Name: "a", ServiceFilter: "("}, "", fault.Internal, "Invalid service filter: "},
		{api.UserEvent{Name: "a", ServiceFilter: "s", TagFilter: "("}, "", fault.Internal, "Invalid tag filter: "},
		{api.UserEvent{Name: "a"}, "dc2", fault.Internal, "No path to datacenter"},
	} {
		e := event.New(event.Config{Datacenter: "dc1",
			Fire: func(string, []byte) error { return errors.New("unexpected call of Fire") }})
		_, err := e.EventFire(t.Context(), api.EventFireRequest{Event: c.event,
			WriteOptions: api.WriteOptions{Datacenter: c.dc}})
		if err == nil || !strings.HasPrefix(err.Error(), c.want) || fault.Of(err) != c.kind {
			t.Errorf("EventFire(%+v) = %v of kind %v, want prefix %q and kind %v",
				c.event, err, fault.Of(err), c.want, c.kind)
		}
	}
}

// TestWireFormat checks that events are sent in Consul's wire format.
func TestWireFormat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p pool
		e := p.join(t, event.Config{Node: "a"})
		sent := fire(t, e, api.UserEvent{Name: "deploy", Payload: []byte("v2"), NodeFilter: "a", ServiceFilter: "",
			LTime: 99, Version: 7})
		var wire map[string]any
		h := &codec.MsgpackHandle{}
		h.RawToString = true
		if err := codec.NewDecoderBytes(p.fired[0].Payload, h).Decode(&wire); err != nil {
			t.Fatal(err)
		}
		got, want := fmt.Sprint(wire), fmt.Sprintf("map[ID:%s n:deploy nf:a p:v2 v:1]", sent.ID)
		if p.fired[0].Name != "consul:event:deploy" || got != want {
			t.Errorf("fired %s with %s, want consul:event:deploy with %s", p.fired[0].Name, got, want)
		}
		resp, err := e.EventList(t.Context(), api.EventListRequest{})
		sent.LTime = 1
		if err != nil || len(resp.Items) != 1 || fmt.Sprint(resp.Items[0]) != fmt.Sprint(sent) {
			t.Errorf("EventList() = %+v, %v; want %+v", resp, err, sent)
		}
	})
}

func TestInvalidPayloadsAreDropped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		id, err := uuid.GenerateUUID()
		if err != nil {
			t.Fatal(err)
		}
		encode := func(v any) (b []byte) {
			if err := codec.NewEncoderBytes(&b, &codec.MsgpackHandle{}).Encode(v); err != nil {
				t.Fatal(err)
			}
			return b
		}
		var p pool
		e := p.join(t, event.Config{Node: "a"})
		good := api.UserEvent{ID: id, Name: "good", Version: 1}
		for _, raw := range []api.RawEvent{
			{Name: "consul:new-leader", Payload: encode(good)},
			{Name: "consul:event:x", Payload: []byte("no msgpack")},
			{Name: "consul:event:x"},
			// Consul's client would panic on this ID, which is not a UUID.
			{Name: "consul:event:x", Payload: encode(api.UserEvent{ID: "short", Name: "x", Version: 1})},
			{Name: "consul:event:x", Payload: encode(api.UserEvent{ID: id, Version: 1})},
			{Name: "consul:event:x", Payload: encode(api.UserEvent{ID: id, Name: "x", NodeFilter: "(", Version: 1})},
			{Name: "consul:event:x", Payload: encode(api.UserEvent{ID: id, Name: "x", Version: 2})},
			{Name: "consul:event:good", Payload: encode(good)},
		} {
			p.queues[0] <- raw
		}
		synctest.Wait()
		if got, _ := list(t, e, api.EventListRequest{}); !slices.Equal(got, []string{"good"}) {
			t.Errorf("listed events = %q, want only good", got)
		}
	})
}

// TestListEqualsModel compares the list with a model, with duplicate events and more events than the
// list holds.
func TestListEqualsModel(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		n := rapid.IntRange(0, 400).Draw(rt, "events")
		distances := rapid.SliceOfN(rapid.IntRange(0, 254), n, n).Draw(rt, "distance to the duplicated event")
		synctest.Test(t, func(t *testing.T) {
			var p pool
			e := p.join(t, event.Config{})
			var model []string
			for i := range n {
				name := fmt.Sprint("e", i)
				fire(t, e, api.UserEvent{Name: name})
				model = append(model, name)
				p.queues[0] <- p.fired[max(i-distances[i], 0)]
			}
			synctest.Wait()
			model = model[max(len(model)-256, 0):]
			got, index := list(t, e, api.EventListRequest{})
			if !slices.Equal(got, model) {
				t.Errorf("list after %d events = %q, want %q", n, got, model)
			}
			if n == 0 && index != 1 {
				t.Errorf("index of an empty list = %d, want 1", index)
			}
		})
	})
}

func TestInternalEventsDoNotEvictUserEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p pool
		internal := 0
		e := p.join(t, event.Config{Internal: map[string]func(api.UserEvent){"_rexec": func(api.UserEvent) { internal++ }}})
		fire(t, e, api.UserEvent{Name: "a"})
		for range 300 {
			fire(t, e, api.UserEvent{Name: "_rexec"})
			p.queues[0] <- p.fired[len(p.fired)-1]
		}
		synctest.Wait()
		if got, _ := list(t, e, api.EventListRequest{}); !slices.Equal(got, []string{"a"}) || internal != 300 {
			t.Errorf("listed %q and handled %d internal events; want a and 300", got, internal)
		}
	})
}

func TestIndexEqualsConsulClient(t *testing.T) {
	client, err := capi.NewClient(capi.DefaultConfig())
	if err != nil {
		t.Fatal(err)
	}
	for range 100 {
		id, err := uuid.GenerateUUID()
		if err != nil {
			t.Fatal(err)
		}
		if got, want := event.Index(id), client.Event().IDToIndex(id); got != want {
			t.Errorf("Index(%s) = %d, want %d as in Consul's client", id, got, want)
		}
	}
	synctest.Test(t, func(t *testing.T) {
		var p pool
		e := p.join(t, event.Config{})
		for _, name := range []string{"a", "b", "a"} {
			last := fire(t, e, api.UserEvent{Name: name})
			if _, index := list(t, e, api.EventListRequest{Name: name}); index != client.Event().IDToIndex(last.ID) {
				t.Errorf("list(%q): index = %d, want %d", name, index, client.Event().IDToIndex(last.ID))
			}
		}
	})
}

func TestEventListFilters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p pool
		internal := 0
		e := p.join(t, event.Config{Node: "n1", Services: func() []api.AgentService {
			return []api.AgentService{{Service: "web", Tags: []string{"v1"}}}
		},
			Internal: map[string]func(api.UserEvent){"_rexec": func(api.UserEvent) { internal++ }}})
		fire(t, e, api.UserEvent{Name: "a"})
		fire(t, e, api.UserEvent{Name: "b", NodeFilter: "n[0-9]"})
		fire(t, e, api.UserEvent{Name: "_rexec"})
		fire(t, e, api.UserEvent{Name: "c", ServiceFilter: "web", TagFilter: "v1"})
		p.queues[0] <- p.fired[2] // duplicate
		synctest.Wait()
		if internal != 1 {
			t.Errorf("the internal event was handled %d times, want 1", internal)
		}
		for want, r := range map[string]api.EventListRequest{
			"a b c": {}, "a": {Name: "a"}, "": {Name: "_rexec"}, "b": {Node: "^n"}, "c": {Service: "web"}, "b c": {Since: 1},
		} {
			if got, _ := list(t, e, r); strings.Join(got, " ") != want {
				t.Errorf("EventList(%+v) = %q, want %q", r, got, want)
			}
		}
		if _, err := e.EventList(t.Context(), api.EventListRequest{Tag: "("}); err == nil ||
			fault.Of(err) != fault.Internal {
			t.Errorf("EventList() with an invalid expression = %v, want fault.Internal", err)
		}
	})
}

func TestBlockingQuery(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p pool
		e := p.join(t, event.Config{})
		wait := func(ctx context.Context, name string, index uint64) (string, time.Duration) {
			start := time.Now()
			resp, err := e.EventList(ctx, api.EventListRequest{Name: name,
				QueryOptions: api.QueryOptions{MinQueryIndex: index, MaxQueryTime: time.Minute}})
			if err != nil {
				t.Error(err)
			}
			return fmt.Sprint(len(resp.Items)), time.Since(start)
		}
		first := fire(t, e, api.UserEvent{Name: "a"})
		time.AfterFunc(5*time.Second, func() { fire(t, e, api.UserEvent{Name: "b"}) })
		time.AfterFunc(10*time.Second, func() { fire(t, e, api.UserEvent{Name: "a"}) })
		if n, took := wait(t.Context(), "a", event.Index(first.ID)); n != "2" || took != 10*time.Second {
			t.Errorf("EventList() blocking on the current index = %s events after %v, want 2 after 10s", n, took)
		}
		if n, took := wait(t.Context(), "a", event.Index(first.ID)); n != "2" || took != 0 {
			t.Errorf("EventList() with an outdated index = %s events after %v, want 2 at once", n, took)
		}
		if n, took := wait(t.Context(), "none", 1); n != "0" || took < time.Minute || took > 64*time.Second {
			t.Errorf("EventList() blocking without a new event = %s events after %v, want 0 after 60s to 64s", n, took)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, took := wait(ctx, "none", 1); took != time.Second {
			t.Errorf("EventList() with a context timeout of 1s took %v, want 1s", took)
		}
	})
}

// FuzzReceive checks that clients can read the list after any payload.
func FuzzReceive(f *testing.F) {
	f.Fuzz(func(t *testing.T, payload []byte) {
		synctest.Test(t, func(t *testing.T) {
			var p pool
			e := p.join(t, event.Config{Node: "n1"})
			p.queues[0] <- api.RawEvent{Name: "consul:event:x", Payload: payload}
			synctest.Wait()
			resp, err := e.EventList(t.Context(), api.EventListRequest{})
			if err != nil {
				t.Fatal(err)
			}
			for _, ev := range resp.Items {
				if _, err := uuid.ParseUUID(ev.ID); err != nil || ev.Name == "" {
					t.Errorf("EventList() returned %+v, want a UUID and a name", ev)
				}
			}
		})
	})
}
