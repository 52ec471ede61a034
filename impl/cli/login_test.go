package cli_test

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/go-jose/go-jose/v4"

	"tribune/impl/acl/jwttest"
)

func TestLoginCommands(t *testing.T) {
	withACLs(t, func(a *localAgent) {
		key := jwttest.NewKey(t, "k", jose.EdDSA)
		a.writeFile("/data/m.json", fmt.Sprintf(`{"JWTValidationPubKeys": [%q], "ClaimMappings": {"sub": "sub"}}`, key.PEM()))
		a.writeFile("/data/jwt", key.Sign(`{"iat":now,"sub":"web"}`)+"\r\n")
		a.mustRun("acl auth-method create -name ci -type jwt -description kept -max-token-ttl 1h -config @/data/m.json")
		created := a.mustRun("acl binding-rule create -method ci -description kept -bind-name ${value.sub}")
		id := regexp.MustCompile(`[0-9a-f]{8}`).FindString(created)
		const login, sink = "login -method ci -bearer-token-file /data/jwt -token-sink-file ", "/data/new/token"
		for _, step := range []struct{ line, present, absent string }{
			{"acl auth-method update -name ci -display-name our_CI", `our_CI kept 1h0m0s "sub":`, "Index"},
			{"acl auth-method list -meta", "ci: jwt our_CI kept Index", "Config"},
			{"acl binding-rule update -id " + id + " -bind-type templated-policy -bind-name builtin/node -bind-vars name=${value.sub}",
				"kept builtin/node ${value.sub}", ""},
			{"acl binding-rule update -id " + id + " -selector value.sub==web", "value.sub==web BindVars", ""},
			{"acl binding-rule update -id " + id + " -no-merge -bind-name ${value.sub}", "ci service", "kept BindVars =="},
			{"acl binding-rule list -method ci", id, ""},
			{"acl binding-rule list -method other", "", id},
			{login + sink + " -meta job=7", "", "-"},
			{"acl token read -self -token-file " + sink, `{"job":"7"} web ci Expiration`, ""},
			{"logout -token-file " + sink, "", "-"},
			{"acl token list", "Bootstrap", "login"},
			{"acl auth-method update -name ci -no-merge -config @/data/m.json", "jwt", "kept our_CI 1h0m0s"},
			{"acl binding-rule delete -id " + id, "Binding rule deleted", ""},
			{"acl auth-method delete -name ci", `Auth method "ci" deleted`, ""},
		} {
			out := a.mustRun(step.line)
			for words, want := range map[string]bool{step.present: true, step.absent: false} {
				for word := range strings.FieldsSeq(words) {
					if strings.Contains(out, word) != want {
						a.Errorf("tribune %s printed:\n%s\nwant %q in it: %t", step.line, out, word, want)
					}
				}
			}
		}
		// A failed login must leave the sink as it was, and must not need the file of the client's token.
		t.Setenv("CONSUL_HTTP_TOKEN_FILE", "/data/missing")
		if status, _, stderr := a.run(login+sink, 0); status != 1 || !strings.Contains(stderr, `auth method "ci" not found`) {
			a.Errorf("tribune login after the method's deletion: status %d and %q, want 1 and an unknown method", status, stderr)
		}
		entries, _ := os.ReadDir("/data/new") // an error shows as no entries
		if info, err := os.Stat(sink); err != nil || info.Mode().Perm() != 0o600 || info.Size() != 36 || len(entries) != 1 {
			a.Errorf("Stat(%s) = %v, %v among %v; want only this file, with mode 0600 and a UUID", sink, info, err, entries)
		}
	})
}
