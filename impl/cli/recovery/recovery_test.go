package recovery_test

import (
	"fmt"
	"strings"
	"testing"

	"tribune/impl/cli/recovery"
	"tribune/impl/consensus"
)

// survivor returns the data of a server whose raft configuration has one voter for each letter of group.
func survivor(id, group string, term, index uint64) recovery.Survivor {
	s := recovery.Survivor{Dir: id, Disk: consensus.Disk{ID: id, LastTerm: term, LastIndex: index}}
	for _, voter := range group {
		s.Group = append(s.Group, consensus.Server{ID: string(voter), Voter: true})
	}
	return s
}

func TestChoose(t *testing.T) {
	a := survivor("a", "abc", 2, 90)
	incomplete := survivor("b", "abc", 2, 80)
	incomplete.Incomplete = true
	for _, tt := range []struct {
		name      string
		survivors []recovery.Survivor
		want      string
	}{
		{"one survivor", []recovery.Survivor{a}, "from a, lossless false"},
		{"longer log", []recovery.Survivor{a, survivor("b", "abc", 2, 91)}, "from b, lossless true"},
		{"later term", []recovery.Survivor{a, survivor("b", "abc", 3, 50)}, "from b, lossless true"},
		{"same server twice", []recovery.Survivor{a, a}, "from a, lossless false"},
		{"incomplete log", []recovery.Survivor{a, incomplete}, "from a, lossless false"},
		{"half of the voters", []recovery.Survivor{a, survivor("b", "abcd", 2, 91)}, "from b, lossless false"},
		{"two clusters", []recovery.Survivor{a, survivor("x", "xyz", 2, 1)},
			"a and x seem to belong to different clusters"},
		{"empty", []recovery.Survivor{survivor("a", "", 0, 0)}, "there is no data to recover"},
	} {
		p, err := recovery.Choose(tt.survivors)
		got := fmt.Sprintf("from %s, lossless %t", p.From.Dir, p.Lossless())
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, tt.want) {
			t.Errorf("%s: Choose = %s, want %s", tt.name, got, tt.want)
		}
	}
}
