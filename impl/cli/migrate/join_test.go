package migrate_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	capi "github.com/hashicorp/consul/api"

	"tribune/impl/cli/migrate"
)

func TestJoinWarnings(t *testing.T) {
	for self, want := range map[string]string{
		`{"DebugConfig":{"RetryJoinLAN":["a","provider=aws password=s3cret"]}}`: `^retry_join uses .* 'go install [^\n]*$`,
		`{"DebugConfig":{"RetryJoinWAN":["provider=k8s"]}}`:                     `^retry_join_wan uses .* headless service instead\.$`,
		`{"DebugConfig":{"RetryJoinLAN":["10.0.0.1"],"RetryJoinWAN":null}}`:     `^$`,
		`Permission denied`: `^$`,
	} {
		agent := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, self)
		}))
		defer agent.Close()
		consul, err := capi.NewClient(&capi.Config{Address: agent.URL})
		if err != nil {
			t.Fatal(err)
		}
		got := strings.Join(migrate.JoinWarnings(consul), "\n")
		if !regexp.MustCompile(want).MatchString(got) || strings.Contains(got, "s3cret") {
			t.Errorf("JoinWarnings() with the response %s = %q, want a match of %s and no secret", self, got, want)
		}
	}
}
