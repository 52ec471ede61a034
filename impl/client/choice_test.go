package client

import (
	"fmt"
	"strings"
	"testing"

	"tribune/impl/gossip"
	"tribune/impl/internal/clusterid"
)

// sightings reads words such as "sA" (a server of cluster A), "cB" (a client agent of cluster B) and "-" (no response).
func sightings(text string) (found []gossip.Sighting) {
	for i, word := range strings.Fields(text) {
		s := gossip.Sighting{Address: fmt.Sprint(i)}
		if word != "-" {
			s.IsServer = word[0] == 's'
			s.Cluster = clusterid.Parse(word[1:])
			s.Servers = []gossip.Server{{}}
		}
		found = append(found, s)
	}
	return found
}

func TestMostServersWin(t *testing.T) {
	for _, c := range []struct{ own, found, want string }{
		{"A", "- - -", "A"},
		{"A", "sB sA", "A"},
		{"A", "sB sA sB", "B"},
		{"A", "cA cA sB", "B"},
		{"A", "cB", "B"},
		{"A", "sB cA sA cB cB", "B"},
		{"C", "sB sA", "B"},
		{"C", "sA sB sB", "B"},
		{"A", "s0 s0 sA", "0"},
	} {
		own := clusterid.Parse(c.own)
		got := own
		if ours, rival := count(sightings(c.found), own); rival.beats(ours) {
			got = rival.cluster
		}
		if want := clusterid.Parse(c.want); got != want {
			t.Errorf("an agent of cluster %s that finds %q takes cluster %v, want %v", c.own, c.found, got, want)
		}
	}
}
