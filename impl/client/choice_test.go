package client

import (
	"testing"
	"time"

	"tribune/impl/api/clusterid"
	"tribune/impl/client/census"
)

func TestChoose(t *testing.T) {
	own := clusterid.New(time.UnixMilli(1))
	stranger := clusterid.New(time.UnixMilli(2))
	relative := own ^ 1
	works := func(id clusterid.ID, servers ...string) census.Cluster {
		return census.Cluster{ID: id, Servers: servers, Works: true}
	}
	waits := func(id clusterid.ID, servers ...string) census.Cluster {
		return census.Cluster{ID: id, Servers: servers}
	}
	silent := waits(own)

	type option func(*situation, clusterid.ID)
	named := func(s *situation, id clusterid.ID) { s.named = append(s.named, id) }
	awaited := func(s *situation, id clusterid.ID) { s.Awaited = append(s.Awaited, id) }
	branch := func(s *situation, id clusterid.ID) { s.Branches = append(s.Branches, id) }
	redirected := func(s *situation, _ clusterid.ID) { s.redirected = true }
	joined := func(s *situation, _ clusterid.ID) { s.byOperator = true }
	older := func(s *situation, _ clusterid.ID) { s.Era = 1 }
	succeedsAwaited := func(s *situation, id clusterid.ID) { s.Awaited = append(s.Awaited, id^1) }
	forLong := func(s *situation, _ clusterid.ID) { s.downFor = outageGrace }

	for _, c := range []struct {
		name       string
		own, other census.Cluster
		options    []option
		want       reason
	}{
		{"a larger stranger", works(own, "a"), works(stranger, "x", "y"), []option{named}, ""},
		{"a new retry_join", works(own, "a"), works(stranger, "x"), []option{named, redirected}, wasSent},
		{"a join during an election", waits(own, "a"), works(stranger, "x"), []option{named, joined}, ""},
		{"a join after a loss", silent, works(stranger, "x"), []option{named, joined}, wasSent},
		{"a short outage", silent, works(stranger, "a"), []option{named}, ""},
		{"a long outage", waits(own, "b"), works(stranger, "a"), []option{named, forLong}, isDown},
		{"a stranger without a leader", silent, waits(stranger, "x"), []option{named, forLong}, ""},
		{"a stranger that nothing names", silent, works(stranger, "a", "b"), []option{forLong}, ""},
		{"a replacement in place", silent, works(stranger, "a", "b"), []option{named}, isDown},
		{"a recovery", silent, works(relative, "a"), nil, isRecovered},
		{"a recovery during an election", waits(own, "b"), works(relative, "a"), nil, ""},
		{"lost servers during a restart", silent, works(relative, "x", "y"), []option{named, branch}, ""},
		{"a recovery that is given up", silent, works(relative, "x", "y"), []option{branch, forLong}, isDown},
		{"the former cluster", works(own, "a"), works(stranger, "x"), []option{awaited}, isBack},
		{"the former cluster, recovered", works(own, "a"), works(stranger, "x"), []option{succeedsAwaited}, isBack},
		{"lost servers that it never knew", silent, works(relative, "x", "y"), []option{named, older}, ""},
		{"a forgotten server", works(own, "a", "b"), works(stranger, "x"), []option{awaited}, ""},
		{"the recovered cluster again", works(own, "a", "b"), works(relative, "x"), []option{awaited, branch}, isBack},
	} {
		s := situation{running: census.Result{c.own, c.other}}
		s.affiliation = affiliation{Cluster: own, ServerAddresses: []string{"a", "b"}}
		for _, apply := range c.options {
			apply(&s, c.other.ID)
		}
		if _, got := s.choose(); got != c.want {
			t.Errorf("%s: choose() has the reason %q, want %q", c.name, got, c.want)
		}
	}
}
