package discover_test

import (
	"strings"
	"testing"

	"tribune/impl/config/discover"
)

func TestRedact(t *testing.T) {
	for entry, want := range map[string]string{
		"10.0.0.1:8301":       "10.0.0.1:8301",
		"provider.example":    "provider.example",
		"exec=/bin/servers":   "exec=/bin/servers",
		"exec= servers -t s3": "exec=servers <hidden>",

		"exec=discover -q addrs provider=aws secret_access_key=s3":       "exec=discover <hidden>",
		"provider=aws tag_key=role access_key_id=a secret_access_key=s3": "provider=aws tag_key=role access_key_id=<hidden> secret_access_key=<hidden>",
		` region=eu  password = "s3 \" region=s3" provider=os` + "\n":    "region=eu password=<hidden> provider=os",
		`provider=k8s label_selector="app = server"`:                     `provider=k8s label_selector="app = server"`,
		"provider=triton url=https://user:s3@host":                       "provider=triton url=<hidden>",
		"provider=new unheard_of=s3":                                     "provider=new unheard_of=<hidden>",
		"provider=aws secret_access_key=s3==":                            "<hidden>",
	} {
		if got := discover.Redact(entry); got != want {
			t.Errorf("Redact(%q) = %q, want %q", entry, got, want)
		}
	}
}

func TestInvalidEntries(t *testing.T) {
	for entry, want := range map[string]string{
		"exec= ":                           "needs a program",
		"exec=TOKEN=s3cret servers":        "without a shell",
		"provider=":                        "expected KEY=VALUE at the start",
		`provider=""`:                      "provider is missing or empty",
		"my_provider=s3cret":               "provider is missing or empty",
		"provider=aws s3cret":              "expected KEY=VALUE after provider=aws",
		"provider=aws key=s3cret==":        "expected KEY=VALUE after key=<hidden>; put a value",
		"provider=aws key=my s3cret":       "expected KEY=VALUE after key=<hidden>",
		`provider=aws key="s3cret`:         "expected KEY=VALUE after provider=aws",
		`provider=aws key="s3cret\q"`:      "expected KEY=VALUE after provider=aws",
		"provider=aws key=s3cret key=more": `the key "key" appears twice`,
	} {
		_, err := discover.Parse(entry)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("Parse(%q) = %v, want an error with %q and without the secret", entry, err, want)
		}
	}
}

func TestMissingProgram(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	for entry, want := range map[string]string{
		"provider=aws key=s3cret": "go install github.com/hashicorp/go-discover/cmd/discover@latest",
		"exec=servers s3cret":     `exec=servers <hidden>: exec: "servers": executable file not found`,
	} {
		s := parse(t, entry)
		_, runErr := s.Addresses(t.Context())
		for call, err := range map[string]error{"Check": s.Check(), "Addresses": runErr} {
			if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cret") {
				t.Errorf("%s() of %q = %v, want an error with %q and without the secret", call, entry, err, want)
			}
		}
	}
}

func parse(t *testing.T, entry string) discover.Source {
	t.Helper()
	s, err := discover.Parse(entry)
	if err != nil {
		t.Fatalf("Parse(%q) = %v", entry, err)
	}
	return s
}
