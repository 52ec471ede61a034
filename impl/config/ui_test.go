package config

import (
	"strings"
	"testing"
)

func TestUISettings(t *testing.T) {
	for args, want := range map[string]string{
		"-data-dir /d":                       "disabled",
		"-data-dir /d -ui":                   "/ui/",
		"-data-dir /d -hcl ui=true":          "/ui/",
		"-dev":                               "/ui/",
		"-dev -hcl ui_config{enabled=false}": "disabled",
		`-dev -hcl ui_config{dashboard_url_templates{service="d"}}`:    "/ui/d",
		"-dev -ui-content-path a/b":                                    "/a/b/",
		`-dev -hcl ui_content_path="old"`:                              "/old/",
		`-dev -hcl ui_config{content_path="new"}ui_content_path="old"`: "/new/",
		"-dev -ui-content-path /v1":                                    "would hide the HTTP API",
		"-dev -ui-content-path {a}":                                    "may contain only",
	} {
		got := "disabled"
		if c, err := Load(strings.Fields(args)); err != nil {
			got = err.Error()
		} else if c.UI.Enabled {
			got = c.UI.Path() + c.UI.Dashboard
		}
		if !strings.Contains(got, want) {
			t.Errorf("Load(%s): UI path and dashboard, or error = %q, want it to contain %q", args, got, want)
		}
	}
}
