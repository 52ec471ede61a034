package config

import (
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func loadExpanded(args ...string) (*Config, error) {
	c, err := Load(append([]string{"-dev"}, args...))
	if err != nil {
		return nil, err
	}
	return c, c.Expand()
}

// wantUnset checks that args leave a setting as it is without them, and returns the warnings.
func wantUnset(t *testing.T, s setting, args ...string) []string {
	t.Helper()
	value := func(c *Config) string { return fmt.Sprintf("%#v", reflect.ValueOf(s.target(c)).Elem()) }
	got, err := loadExpanded(args...)
	want, wantErr := loadExpanded()
	if err := errors.Join(err, wantErr); err != nil {
		t.Fatalf("Load(%q) = %v, want no error", args, err)
	}
	if value(got) != value(want) {
		t.Errorf("Load(%q): %s = %s, want %s", args, s.key, value(got), value(want))
	}
	return got.Warnings
}

// fragment returns HCL that gives a setting a text, or a list of it.
func (s setting) fragment(text string) string {
	if _, isList := s.target(&Config{}).(*[]string); isList {
		return fmt.Sprintf("%q = [%q]", s.key, text)
	}
	return fmt.Sprintf("%q = %q", s.key, text)
}

func TestEmptyValuesCountAsUnset(t *testing.T) {
	for _, s := range slices.DeleteFunc(settings(), setting.restrictsAccess) {
		wantUnset(t, s, "-hcl", s.fragment(""))
		if s.flag != "" {
			wantUnset(t, s, "-"+s.flag+"=")
		}
	}
}

func TestTemplatesWithoutAddressCountAsUnset(t *testing.T) {
	optional := regexp.MustCompile(`^(advertise_addr.*|addresses\..*|serf_.an|retry_join.*|recursors)$`)
	for _, s := range settings() {
		if !optional.MatchString(s.key) {
			continue
		}
		for _, template := range []string{`{{ "" }}`, `[{{ "" }}]`, `{{ "" }}:8301`} {
			if got := wantUnset(t, s, "-hcl", s.fragment(template)); !strings.Contains(fmt.Sprint(got), s.key+": this host has no") {
				t.Errorf("warnings for %s = %q, want one about the template", s.fragment(template), got)
			}
		}
	}
}

func TestEmptyValuesOpenNothing(t *testing.T) {
	for _, text := range []string{
		`acl { enabled = "" }`, `acl { enabled = true, default_policy = "" }`, `verify_incoming = ""`, `bind_addr = ""`,
		`serf_lan_allowed_cidrs = [""]`, `http_config { allow_write_http_from = [""] }`,
	} {
		if _, err := loadExpanded("-hcl", text); err == nil {
			t.Errorf("Load(%s) = nil, want an error", text)
		}
	}
}

func TestUnusedLogSettings(t *testing.T) {
	const text = `log_rotate_bytes = -1, log_rotate_duration = "-1s", syslog_facility = "none"`
	if c, err := loadExpanded("-hcl", text); err != nil || c.LogFile != (LogFile{}) {
		t.Errorf("Load(%s) = %+v, %v; want no rotation", text, c, err)
	}
	if _, err := loadExpanded("-syslog", "-hcl", text); !strings.Contains(fmt.Sprint(err), "syslog_facility") {
		t.Errorf("Load(%s) with -syslog = %v, want an error about the facility", text, err)
	}
}
