package config

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// The tests in this file are about forms that products and deployment tools generate, and that Consul accepts.

func TestUnknownInitialStatusIsDropped(t *testing.T) {
	c, err := Load([]string{"-dev", "-hcl", `
		service {
			name = "postgresql"
			check { id = "service:postgresql", ttl = "10s", status = "failing" }
		}
		service {
			id = "web1"
			name = "web"
			checks = [{ ttl = "10s", status = "passing" }, { ttl = "10s", status = "Passing" }]
		}
		checks = [{ name = "disk", ttl = "10s", status = "unknown" }, { name = "load", ttl = "10s", status = "warning" }]`})
	if err != nil {
		t.Fatal(err)
	}
	database, web := c.Services[0], c.Services[1]
	got := []string{database.Checks[0].Status, web.Checks[0].Status, web.Checks[1].Status, c.Checks[0].Status, c.Checks[1].Status}
	if want := []string{"", "passing", "", "", "warning"}; !slices.Equal(got, want) {
		t.Errorf("Load() gives the statuses %q, want %q", got, want)
	}
	warnings := strings.Join(c.Warnings, "\n")
	for _, want := range []string{
		`service "postgresql": the status "failing"`, `service "web1": the status "Passing"`, `check "disk": the status "unknown"`,
	} {
		if !strings.Contains(warnings, want) {
			t.Errorf("Load() warns %q, want a warning with %q", c.Warnings, want)
		}
	}
	if n := strings.Count(warnings, "the status"); n != 3 {
		t.Errorf("Load() warns of %d statuses, want 3: %q", n, c.Warnings)
	}
}

// mergeSetting merges a JSON file with one setting into the defaults, and describes the field that results.
func mergeSetting(t *testing.T, s setting, value any) (field string, err error) {
	t.Helper()
	for _, key := range slices.Backward(strings.Split(s.key, ".")) {
		value = map[string]any{key: value}
	}
	file, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	c := Default()
	err = c.Merge(file, true)
	return fmt.Sprintf("%#v (explicit: %v)", reflect.ValueOf(s.target(c)).Elem(), c.explicit[s.key]), err
}

func TestSingleSettingsTakeAListOfOne(t *testing.T) {
	for _, s := range settings() {
		target := s.target(Default())
		if _, isList := target.(*[]string); isList || isMap(target) || s.key == "" {
			continue
		}
		for _, value := range []any{"", "7s", 7, true} {
			want, wantErr := mergeSetting(t, s, value)
			got, err := mergeSetting(t, s, []any{value})
			if got != want || fmt.Sprint(err) != fmt.Sprint(wantErr) {
				t.Errorf("%s = [%#v] gives %s, %v; want %s, %v", s.key, value, got, err, want, wantErr)
			}
		}
		if s.key == segmentKey {
			continue // an unusable value only causes a warning
		}
		for _, list := range [][]any{{}, {nil}, {"7s", "7s"}, {"", "7s"}, {[]any{"7s"}}} {
			if got, err := mergeSetting(t, s, list); err == nil {
				t.Errorf("%s = %#v gives %s, want an error", s.key, list, got)
			}
		}
	}
}
