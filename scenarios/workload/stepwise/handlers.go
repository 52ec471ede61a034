package stepwise

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/hashicorp/consul/api"

	"tribune/scenarios/model/jsondiff"
	"tribune/scenarios/model/mismatch"
	"tribune/scenarios/model/outside"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
)

// watchList is the content of watchesFile.
type watchList struct {
	Watches []watch `json:"watches,omitzero"`
}

// A watch is a watch in an agent's configuration, with a handler of package outside.
type watch struct {
	Type        string `json:"type"`
	Key         string `json:"key,omitzero"`
	Prefix      string `json:"prefix,omitzero"`
	Service     string `json:"service,omitzero"`
	Tag         string `json:"tag,omitzero"`
	State       string `json:"state,omitzero"`
	Name        string `json:"name,omitzero"`
	PassingOnly bool   `json:"passingonly,omitzero"`

	Args        []string `json:"args,omitzero"`
	Handler     string   `json:"handler,omitzero"`
	HandlerType string   `json:"handler_type,omitzero"`
	HTTP        struct {
		Path string `json:"path"`
	} `json:"http_handler_config,omitzero"`
}

// handlerName returns the name in the watch's deliveries.
func (w watch) handlerName() string {
	return path.Base(strings.ReplaceAll(strings.Join(w.Args, " ")+w.Handler+w.HTTP.Path, " ", "/"))
}

// source returns the read whose result the handler gets, and a function that converts the result as Consul's client does.
func (w watch) source() (target string, convert func([]byte) []byte) {
	switch w.Type {
	case "key":
		return "/v1/kv/" + w.Key, last[api.KVPair]
	case "keyprefix":
		return "/v1/kv/" + w.Prefix + "?recurse", as[api.KVPairs]
	case "services":
		return "/v1/catalog/services", as[map[string][]string]
	case "nodes":
		return "/v1/catalog/nodes", as[[]api.Node]
	case "service":
		q := url.Values{"passing": {fmt.Sprint(w.PassingOnly)}, "tag": strings.Fields(w.Tag)}
		return "/v1/health/service/" + w.Service + "?" + q.Encode(), as[[]*api.ServiceEntry]
	case "checks":
		if w.Service != "" {
			return "/v1/health/checks/" + w.Service, as[api.HealthChecks]
		}
		return "/v1/health/state/" + cmp.Or(w.State, api.HealthAny), as[api.HealthChecks]
	case "event":
		return "/v1/event/list?name=" + w.Name, last[api.UserEvent]
	case "connect_roots":
		return "/v1/agent/connect/ca/roots", as[api.CARootList]
	case "connect_leaf":
		return "/v1/agent/connect/ca/leaf/" + w.Service, as[api.LeafCert]
	}
	return "", nil
}

// as encodes a body again as a T. A body that is no T gives the zero value, which the comparison then shows.
func as[T any](body []byte) []byte {
	var v T
	_ = json.Unmarshal(body, &v)
	text, _ := json.Marshal(v)
	return text
}

// last is like as, for the last item of a list.
func last[T any](body []byte) []byte {
	var items []json.RawMessage
	if json.Unmarshal(body, &items) != nil || len(items) == 0 {
		return nil
	}
	return as[T](items[len(items)-1])
}

// A handler is the state of a configured watch.
type handler struct {
	watch
	last    *outside.Delivery
	checked uint64 // the commit index when it was last compared
	isDue   bool   // the machine has rebooted, and the handler has not run since
}

// expectHandlers records a reboot, after which each handler but those of events must run once more.
func (r *Run) expectHandlers() {
	for _, h := range r.agent.handlers {
		h.isDue = h.Type != "event"
	}
}

// configureHandlers follows watchesFile. An unchanged watch keeps its state, also across a restart.
func (r *Run) configureHandlers() error {
	var list watchList
	err := json.Unmarshal([]byte(cmp.Or(r.File(modelled, watchesFile), "{}")), &list)
	old := r.agent.handlers
	r.agent.handlers = map[string]*handler{}
	for _, w := range list.Watches {
		if target, _ := w.source(); target == "" {
			return fmt.Errorf("no model knows watches of the type %q", w.Type)
		}
		r.agent.handlers[w.handlerName()] = cmp.Or(old[w.handlerName()], &handler{watch: w})
	}
	r.outside.Deliveries = slices.DeleteFunc(r.outside.Deliveries, func(d outside.Delivery) bool { return r.agent.handlers[d.Name] == nil })
	return err
}

// checkHandlers requires that the handler of each configured watch has got the current result, once in each boot.
func (r *Run) checkHandlers() error {
	if r.agent == nil {
		return nil
	}
	err := r.readDeliveries()
	for _, name := range slices.Sorted(maps.Keys(r.agent.handlers)) {
		h := r.agent.handlers[name]
		if err != nil || h.checked == r.committed() && h.Type != "event" && !h.isDue {
			continue
		}
		h.checked = r.committed()
		late := r.Eventually(r.wakeTime(), func() error {
			if err = r.readDeliveries(); err != nil {
				return nil
			}
			return r.compareHandler(h)
		})
		if late != nil {
			err = mismatch.In(late, "then in the handler %s (watch type %s)", name, h.Type)
		}
	}
	return breaks(invariant.WatcherWakes, err)
}

func (r *Run) readDeliveries() error {
	for _, d := range r.outside.Deliveries {
		h := r.agent.handlers[d.Name]
		if h == nil {
			return mismatch.Got("the handler %s ran", d.Name).Want("no run of a removed watch")
		}
		switch before := cmp.Or(h.last, &outside.Delivery{Index: "0"}); {
		case string(d.Data) == string(before.Data) && !h.isDue:
			return mismatch.Got("the handler %s (watch type %s) ran twice for one result", d.Name, h.Type).Want("once")
		case d.Previous != before.Index:
			return mismatch.Got("the handler %s got the previous index %q", d.Name, d.Previous).Want("%s", before.Index)
		}
		h.last = &d
		h.isDue = false
	}
	r.outside.Deliveries = nil
	return nil
}

func (r *Run) compareHandler(h *handler) error {
	if h.last == nil {
		return mismatch.Got("nothing has arrived").Want("a run for the first result")
	}
	if h.isDue {
		return mismatch.Got("nothing has arrived since the reboot").Want("a run for the current result")
	}
	target, convert := h.source()
	current, data := r.Send(spec.Step{HTTP: "GET " + target, At: modelled}), h.last.Data
	if current.Status != http.StatusOK && current.Status != http.StatusNotFound {
		return mismatch.Got("GET %s returns %v", target, current).Want("status 200 or 404")
	}
	converted := convert(current.Body)
	if h.Type == "event" { // it gets only new events, and a restart empties the list
		if data = convert(data); converted == nil {
			return nil
		}
	}
	if strings.TrimSpace(string(data)) == string(converted) {
		return nil
	}
	got, _ := jsondiff.Parse(data)
	want, _ := jsondiff.Parse(converted)
	return mismatch.As(jsondiff.Compare(got, want), "in GET "+target)
}
