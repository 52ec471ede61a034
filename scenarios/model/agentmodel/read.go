package agentmodel

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"path"
	"reflect"
	"slices"
	"strings"

	"tribune/scenarios/model/mismatch"
)

// Prefix begins the names and IDs that the model gives to its services and checks.
const Prefix = "own-"

// isOwn reports whether a name or an ID belongs to the model. The agent derives some IDs from that of a service.
func isOwn(id string) bool {
	id = strings.TrimPrefix(id, "service:")
	id = strings.TrimPrefix(id, serviceMaintenance)
	id = strings.TrimPrefix(id, renamedNodeCheck)
	return strings.HasPrefix(id, Prefix) || id == nodeMaintenance
}

// MayMention reports whether a text may mention a service or check of the model.
func MayMention(text string) bool {
	return strings.Contains(text, Prefix) || strings.Contains(text, nodeMaintenance)
}

// Own returns the services and checks of a response that belong to the model.
func Own(services map[string]Service, checks []Check) Registry {
	r := newRegistry()
	for _, id := range slices.Sorted(maps.Keys(services)) {
		if isOwn(id) {
			r.Services[freeKey(r.Services, id)] = services[id]
		}
	}
	for _, c := range checks {
		if isOwn(c.CheckID) {
			c.owner = keyOf(c.ServiceID)
			r.Checks[freeKey(r.Checks, c.CheckID)] = c
		}
	}
	return r
}

// freeKey returns the key of an ID. If a response has listed that already, it returns a key that no registry expects.
func freeKey[V any](listed map[string]V, id string) string {
	if _, found := listed[keyOf(id)]; found {
		return id + ", listed twice"
	}
	return keyOf(id)
}

// Compare returns the first difference of got from r. It ignores the outputs of the checks in anyOutput.
func (r Registry) Compare(got Registry, anyOutput []string) error {
	for _, id := range keys(r.Services, got.Services) {
		want := r.expectedService(id, got.Services[id])
		if err := compare(got.Services[id], want, got.hasService(id), r.hasService(id)); err != nil {
			return mismatch.In(err, "the service %q", id)
		}
	}
	for _, id := range keys(r.Checks, got.Checks) {
		if id == nodeMaintenance && r.LeavesNodeMaintenance {
			continue
		}
		want := r.Checks[id]
		if want.anyOutput || slices.Contains(anyOutput, id) {
			want.Output = got.Checks[id].Output
		}
		if err := compare(got.Checks[id], want, got.hasCheck(id), r.hasCheck(id)); err != nil {
			return mismatch.In(err, "the check %q", id)
		}
	}
	return nil
}

// expectedService returns the service with which to compare the one that the agent shows.
func (r Registry) expectedService(id string, got Service) Service {
	want := r.Services[id]
	if r.MayBeEarlier && want.earlier != nil && got.Port == 0 {
		return *want.earlier
	}
	return want
}

// compare is like difference, for objects that may not exist.
func compare[T Service | Check](got, want T, exists, expected bool) error {
	switch {
	case exists && !expected:
		return mismatch.Got("it exists").Want("none")
	case expected && !exists:
		return mismatch.Got("it is missing").Want("it to exist")
	}
	return difference(got, want)
}

// difference returns the first difference between the fields of two objects, or nil. Nil equals empty.
func difference[T Service | Check](got, want T) error {
	a, b := reflect.ValueOf(got), reflect.ValueOf(want)
	for _, f := range reflect.VisibleFields(a.Type()) {
		if f.Anonymous || !f.IsExported() {
			continue
		}
		x, y := a.FieldByIndex(f.Index), b.FieldByIndex(f.Index)
		bothEmpty := (x.Kind() == reflect.Slice || x.Kind() == reflect.Map) && x.Len()+y.Len() == 0
		if !bothEmpty && !reflect.DeepEqual(x.Interface(), y.Interface()) {
			return mismatch.Got("%s is %q", f.Name, fmt.Sprint(x)).Want("%q", fmt.Sprint(y))
		}
	}
	return nil
}

// Read returns the check of the response to a read from Generator.NextRead, or nil for any other path.
func (r Registry) Read(target string) func(status int, body []byte) error {
	route, escaped := path.Split(strings.TrimPrefix(target, "/v1/agent/"))
	name, err := url.PathUnescape(escaped)
	if err != nil || !isOwn(name) || strings.Contains(target, "?") {
		return nil
	}
	return map[string]func(int, []byte) error{
		"service/": func(status int, body []byte) error { return r.checkService(keyOf(name), status, body) },
		"health/service/id/": func(status int, body []byte) error {
			return r.checkHealth(func(id string, _ Service) bool { return id == keyOf(name) }, status, fmt.Appendf(nil, "[%s]", body))
		},
		"health/service/name/": func(status int, body []byte) error {
			return r.checkHealth(func(_ string, s Service) bool { return s.Service == name }, status, body)
		},
	}[route]
}

func checkStatus(got, want int) error {
	if got != want {
		return mismatch.Got("the status is %d", got).Want("%d", want)
	}
	return nil
}

func (r Registry) checkService(id string, status int, body []byte) error {
	if err := checkStatus(status, found(r.hasService(id))); err != nil || status != http.StatusOK {
		return err
	}
	var got Service
	if err := json.Unmarshal(body, &got); err != nil {
		return err
	}
	return mismatch.In(difference(got, r.expectedService(id, got)), "the service")
}

// checkHealth checks the health of the selected services. The worst one decides the status of the response.
func (r Registry) checkHealth(selects func(id string, s Service) bool, status int, body []byte) error {
	want := r.clone()
	maps.DeleteFunc(want.Services, func(id string, s Service) bool { return !selects(id, s) })
	if len(want.Services) == 0 {
		return checkStatus(status, http.StatusNotFound)
	}
	var list []struct {
		AggregatedStatus string
		Service          Service
		Checks           []Check
	}
	if err := json.Unmarshal(body, &list); err != nil {
		return fmt.Errorf("status %d: %w", status, err)
	}
	services, worst := map[string]Service{}, http.StatusOK
	for _, h := range list {
		id := keyOf(h.Service.ID)
		services[id] = h.Service
		if err := r.checksOf(id).Compare(Own(nil, h.Checks), nil); err != nil {
			return mismatch.In(err, "for %q", id)
		}
		if want := aggregate(h.Checks); h.AggregatedStatus != want {
			return mismatch.Got("the service %q has AggregatedStatus %q", id, h.AggregatedStatus).Want("%q", want)
		}
		code := map[string]int{passing: http.StatusOK, warning: http.StatusTooManyRequests}[h.AggregatedStatus]
		worst = max(worst, cmp.Or(code, http.StatusServiceUnavailable))
	}
	want.Checks = nil // compared above
	return cmp.Or(want.Compare(Registry{Services: services}, nil), checkStatus(status, worst))
}

// checksOf returns the checks of a service and of the node as the health of a service shows them: without a type.
func (r Registry) checksOf(service string) Registry {
	checks := map[string]Check{}
	for id, c := range r.Checks {
		if c.owner == "" || c.owner == service {
			c.Type = ""
			checks[id] = c
		}
	}
	return Registry{Checks: checks, LeavesNodeMaintenance: r.LeavesNodeMaintenance}
}

// aggregate returns the worst status of checks. A maintenance mode is worse than any other.
func aggregate(checks []Check) string {
	order := []string{passing, warning, critical}
	worst := 0
	for _, c := range checks {
		if c.CheckID == nodeMaintenance || strings.HasPrefix(c.CheckID, serviceMaintenance) {
			return maintenance
		}
		worst = max(worst, slices.Index(order, c.Status))
	}
	return order[worst]
}
