package bundle

import (
	"fmt"
	"regexp"
	"testing"

	"tribune/impl/api"
)

func TestRedactText(t *testing.T) {
	const node = "11111111-2222-3333-4444-555555555555"
	r := newRedactor([]api.Member{{Tags: map[string]string{"id": node}}})
	for in, want := range map[string]string{
		"adding a server: id=" + node:                            "adding a server: id=" + node,
		`Get "https://ann:p@ss@db/health?sig=abc": refused`:      `Get "https://hidden@db/health?hidden": refused`,
		`db_password="two words" port=5432`:                      `db_password=hidden port=5432`,
		`output="{\"SecretID\": \"abc\"}"`:                       `output="{\"SecretID\": hidden}"`,
		"Authorization: Bearer abc.def":                          "Authorization: Bearer hidden",
		"installed pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s=": "installed hidden",
		`key=+UqJrVyVRj5jsiYEkM/tFQYfWyJIv4s/ `:                  `key=hidden `,
		`"keys:\npUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3"`:              `"keys:\nhidden"`,
		"id=e5b8f5ee703685797dee971addc24b9f":                    "id=e5b8f5ee703685797dee971addc24b9f",
		"id=E5B8F5EE703685797DEE971ADDC24B9F":                    "id=E5B8F5EE703685797DEE971ADDC24B9F",
		"/v1/agent/service/maintenance/db":                       "/v1/agent/service/maintenance/db",
	} {
		if got := r.text(in); got != want {
			t.Errorf("text(%q) = %q, want %q", in, got, want)
		}
	}
	in := "/v1/query/aaaaaaaa-2222-3333-4444-555555555555/execute"
	if got := r.text(in); !regexp.MustCompile(`^/v1/query/hidden-\w{8}/execute$`).MatchString(got) {
		t.Errorf("text(%q) = %q, want the ID replaced by a hash", in, got)
	}
}

func TestRedactUUIDInFieldName(t *testing.T) {
	in := map[string]any{"Meta": map[string]any{"aaaaaaaa-2222-3333-4444-555555555555": "x"}}
	got := fmt.Sprint(newRedactor(nil).tree(in, false))
	if !regexp.MustCompile(`^map\[Meta:map\[hidden-\w{8}:x]]$`).MatchString(got) {
		t.Errorf("tree(%v) = %s, want the UUID replaced by a hash", in, got)
	}
}
