package httpapi

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

var update = flag.Bool("update", false, "rewrite the table in docs/reference/http-api.md")

func TestReferenceListsAllRoutes(t *testing.T) {
	const (
		file   = "../../docs/reference/http-api.md"
		header = "| path | methods | permission |\n|---|---|---|\n"
	)
	permissions := map[permission]string{
		public: "none", byServers: "servers", byHandler: "agent", agentRead: "`agent:read`", agentWrite: "`agent:write`",
		nodeWrite: "`node:write`", operatorRead: "`operator:read`", operatorWrite: "`operator:write`", aclRead: "`acl:read`",
	}
	routes := (&server{Config: Config{ACL: &ACL{}}}).endpoints()
	slices.SortFunc(routes, func(a, b endpoint) int { return strings.Compare(a.path, b.path) })
	var want strings.Builder
	for _, e := range routes {
		fmt.Fprintf(&want, "| `%s` | %s | %s |\n", e.path, strings.Join(e.methods, ", "), permissions[e.permission])
	}

	page, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	text, got, _ := strings.Cut(string(page), header)
	if *update {
		if err := os.WriteFile(file, []byte(text+header+want.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if diff := cmp.Diff(want.String(), got); diff != "" {
		t.Errorf("%s is out of date; run make docs (-want +got):\n%s", file, diff)
	}
}
