package config

import (
	"fmt"
	"regexp"
	"strings"
)

// UI holds the settings of the web interface.
type UI struct {
	Enabled     bool
	ContentPath string
	Dashboard   string // URL template for a service's dashboard
}

// Path returns the path of the UI with a slash at both ends.
func (u UI) Path() string {
	if path := strings.Trim(u.ContentPath, "/"); path != "" {
		return "/" + path + "/"
	}
	return "/ui/"
}

func (u UI) validate() error {
	switch path := u.Path(); {
	case !u.Enabled:
	case !regexp.MustCompile(`^(/[\w-]+)+/$`).MatchString(path):
		return fmt.Errorf(
			"ui_config.content_path: %q may contain only ASCII letters, 0-9, _ and -, between single slashes",
			u.ContentPath)
	case strings.HasPrefix(path, "/v1/"):
		return fmt.Errorf("ui_config.content_path: %q would hide the HTTP API under /v1", u.ContentPath)
	}
	return nil
}

func uiSettings() []setting {
	return []setting{
		{"ui_config.enabled", "ui", "serve the web UI; default: true with -dev",
			func(c *Config) any { return &c.UI.Enabled }},
		{"ui", "", "old name of ui_config.enabled", func(c *Config) any { return &c.UI.Enabled }},
		{"ui_config.content_path", "ui-content-path", "path of the web UI; default: /ui/",
			func(c *Config) any { return &c.UI.ContentPath }},
		{"ui_content_path", "", "old name of ui_config.content_path", func(c *Config) any { return &c.oldUIPath }},
		{"ui_config.dashboard_url_templates.service", "",
			"link on the page of each service, with {{Service.Name}} and {{Datacenter}}",
			func(c *Config) any { return &c.UI.Dashboard }},
	}
}
