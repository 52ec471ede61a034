package gossip

import (
	"os"
	"strings"
	"testing"
)

func TestLibraryVersionsAreReviewed(t *testing.T) {
	mod, err := os.ReadFile("../../go.mod")
	if err != nil {
		t.Fatal(err)
	}
	for _, reviewed := range []string{
		"github.com/hashicorp/memberlist v0.7.0",
		"github.com/hashicorp/serf v0.11.0",
	} {
		if !strings.Contains(strings.ReplaceAll(string(mod), "\r", ""), "\t"+reviewed+"\n") {
			t.Errorf("go.mod lacks %q: compare doc.go and docs/internals/upstream-bugs.md with the new version's source, "+
				"then update this test", reviewed)
		}
	}
}
