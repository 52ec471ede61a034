package cli_test

import (
	"testing"

	"tribune/impl/config"
)

func TestCommandsActOnlyOnTheGivenID(t *testing.T) {
	for _, merge := range []bool{false, true} {
		withLocalAgent(t, func(a *localAgent) {
			for _, id := range []string{"web", "/web", "a/b"} {
				a.wantOutput("services register -name web -id "+id, "Registered service: web\n")
			}
			a.wantOutput("services deregister -id /WEB", "Deregistered service: /WEB\n")
			for _, line := range []string{
				"services deregister -id /web", "services deregister -id ///web", "services deregister -id a//b",
				"maint -enable -service /web",
			} {
				if status, out, _ := a.run(line, 0); status != 1 {
					a.Errorf("tribune %s with merge_slashes %t: status %d, stdout %q; want 1", line, merge, status, out)
				}
			}
			a.wantOutput("maint", "")
			a.wantOutput("services deregister -id a/b", "Deregistered service: a/b\n")
		}, func(c *config.Config) { c.HTTP.MergeSlashes = merge })
	}
}

func TestSlashesOfNamesAreEscaped(t *testing.T) {
	checkAll(t, []cliCase{
		{line: "force-leave /n1", requests: []string{"PUT /v1/agent/force-leave/%2Fn1"}},
		{line: "force-leave -http-addr SERVER/behind//proxy a//b", requests: []string{"PUT /behind//proxy/v1/agent/force-leave/a/%2Fb"}},
		{line: "acl auth-method delete -name /m", requests: []string{"DELETE /v1/acl/auth-method/%2Fm"},
			stdout: "Auth method \"/m\" deleted successfully\n"},
	})
}
