package agentmodel

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/url"
	"path"
	"reflect"
	"slices"
	"strings"
)

// A ListedCheck is a check in a response.
type ListedCheck struct {
	CheckID string
	Check
}

// IsOwn reports whether a text mentions a service or check of the model.
func IsOwn(text string) bool {
	return strings.Contains(text, marker) || strings.Contains(text, nodeMaintenance)
}

// Own returns the services and checks of a response that belong to the model.
func Own(services map[string]Service, checks []ListedCheck) Registry {
	r := Registry{map[string]Service{}, map[string]Check{}}
	for id, s := range services {
		if IsOwn(id) {
			r.Services[id] = s
		}
	}
	for _, c := range checks {
		if IsOwn(c.CheckID) {
			r.Checks[c.CheckID] = c.Check
		}
	}
	return r
}

// Compare returns the first difference of got from r. It ignores the outputs of the checks in anyOutput.
func (r Registry) Compare(got Registry, anyOutput []string) error {
	for _, id := range keys(r.Services, got.Services) {
		if d := describe(got.Services[id], r.Services[id], got.hasService(id), r.hasService(id)); d != "" {
			return fmt.Errorf("the service %q %s", id, d)
		}
	}
	for _, id := range keys(r.Checks, got.Checks) {
		want := r.Checks[id]
		if want.anyOutput || slices.Contains(anyOutput, id) {
			want.Output = got.Checks[id].Output
		}
		if d := describe(got.Checks[id], want, got.hasCheck(id), r.hasCheck(id)); d != "" {
			return fmt.Errorf("the check %q %s", id, d)
		}
	}
	return nil
}

// describe completes a sentence about an object that is not as expected, or returns "".
func describe[T Service | Check](got, want T, exists, expected bool) string {
	switch {
	case exists && !expected:
		return "exists, want none"
	case expected && !exists:
		return "is missing, want it to exist"
	}
	return difference(got, want)
}

// difference describes the first field in which two objects differ, or returns "". Nil equals empty.
func difference[T Service | Check](got, want T) string {
	a, b := reflect.ValueOf(got), reflect.ValueOf(want)
	for _, f := range reflect.VisibleFields(a.Type()) {
		if f.Anonymous || !f.IsExported() {
			continue
		}
		x, y := a.FieldByIndex(f.Index), b.FieldByIndex(f.Index)
		bothEmpty := (x.Kind() == reflect.Slice || x.Kind() == reflect.Map) && x.Len()+y.Len() == 0
		if !bothEmpty && !reflect.DeepEqual(x.Interface(), y.Interface()) {
			return fmt.Sprintf("has %s %q, want %q", f.Name, fmt.Sprint(x), fmt.Sprint(y))
		}
	}
	return ""
}

// NextRead returns the path of a random read of a service or its health.
func NextRead(rng *rand.Rand) string {
	id := url.PathEscape(serviceID(rng))
	return "/v1/agent/" + pick(rng, "service/"+id, "health/service/id/"+id, "health/service/name/"+serviceName(rng))
}

// Read returns the check of the response to a read from NextRead, or nil for any other path.
func (r Registry) Read(target string) func(status int, body []byte) error {
	route, escaped := path.Split(strings.TrimPrefix(target, "/v1/agent/"))
	name, err := url.PathUnescape(escaped)
	if err != nil || !IsOwn(name) || strings.Contains(target, "?") {
		return nil
	}
	return map[string]func(int, []byte) error{
		"service/": func(status int, body []byte) error { return r.checkService(name, status, body) },
		"health/service/id/": func(status int, body []byte) error {
			return r.checkHealth(func(id string, _ Service) bool { return id == name }, status, fmt.Appendf(nil, "[%s]", body))
		},
		"health/service/name/": func(status int, body []byte) error {
			return r.checkHealth(func(_ string, s Service) bool { return s.Service == name }, status, body)
		},
	}[route]
}

func checkStatus(got, want int) error {
	if got != want {
		return fmt.Errorf("the status is %d, want %d", got, want)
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
	if d := difference(got, r.Services[id]); d != "" {
		return fmt.Errorf("the service %s", d)
	}
	return nil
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
		Service          struct {
			ID string
			plainService
		}
		Checks []ListedCheck
	}
	if err := json.Unmarshal(body, &list); err != nil {
		return fmt.Errorf("status %d: %w", status, err)
	}
	services, worst := map[string]Service{}, http.StatusOK
	for _, h := range list {
		id := h.Service.ID
		services[id] = Service(h.Service.plainService)
		if err := r.checksOf(id).Compare(Own(nil, h.Checks), nil); err != nil {
			return fmt.Errorf("for %q, %w", id, err)
		}
		if want := aggregate(h.Checks); h.AggregatedStatus != want {
			return fmt.Errorf("the service %q has AggregatedStatus %q, want %q", id, h.AggregatedStatus, want)
		}
		code := map[string]int{passing: http.StatusOK, warning: http.StatusTooManyRequests}[h.AggregatedStatus]
		worst = max(worst, cmp.Or(code, http.StatusServiceUnavailable))
	}
	return cmp.Or(Registry{Services: want.Services}.Compare(Registry{Services: services}, nil), checkStatus(status, worst))
}

// plainService can be embedded without hiding the field Service.
type plainService Service

// checksOf returns the checks of a service and of the node as the health of a service shows them: without a type.
func (r Registry) checksOf(service string) Registry {
	checks := map[string]Check{}
	for id, c := range r.Checks {
		if c.ServiceID == "" || c.ServiceID == service {
			c.Type = ""
			checks[id] = c
		}
	}
	return Registry{Checks: checks}
}

// aggregate returns the worst status of checks. A maintenance mode is worse than any other.
func aggregate(checks []ListedCheck) string {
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
