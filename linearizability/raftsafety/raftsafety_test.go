package raftsafety_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"tribune/linearizability/raftsafety"
)

// violations records the names of violated invariants.
type violations struct{ names []string }

func (v *violations) Violate(invariant, _ string, _ ...any) { v.names = append(v.names, invariant) }

// server returns an observation of a follower in a group of three. Its log has entries of the given
// terms from index 1, all committed and applied.
func server(n int, term uint64, log ...uint64) raftsafety.Observation {
	last := uint64(len(log))
	return raftsafety.Observation{
		Server: fmt.Sprint("s", n), ID: fmt.Sprint("id", n), Life: 1, Address: fmt.Sprint("10.0.0.", n),
		Voters: []string{"id1", "id2", "id3"},
		Term:   term, First: min(1, last), Last: last, End: last, Committed: last, Applied: last,
		Entry: func(i uint64) (raftsafety.Entry, bool) {
			return raftsafety.Entry{Term: log[i-1], Command: true, Data: []byte(fmt.Sprint(i, " ", log[i-1]))}, true
		},
	}
}

func with(o raftsafety.Observation, change func(*raftsafety.Observation)) raftsafety.Observation {
	change(&o)
	return o
}

func voted(o raftsafety.Observation, term uint64, n int) raftsafety.Observation {
	o.VoteTerm, o.VotedFor = term, fmt.Sprint("10.0.0.", n)
	return o
}

func asLeader(o raftsafety.Observation) raftsafety.Observation {
	o.Leader = true
	return voted(o, o.Term, int(o.Server[1]-'0'))
}

// moved gives a server a new address. Its vote keeps the old one.
func moved(o raftsafety.Observation) raftsafety.Observation {
	o.Address = "10.0.1.1"
	return o
}

func withoutCandidate(o raftsafety.Observation) raftsafety.Observation {
	o.VotedFor = ""
	return o
}

func withoutVoters(o raftsafety.Observation) raftsafety.Observation {
	o.Voters = nil
	return o
}

// withConfigChange marks the entry at an index as a membership change.
func withConfigChange(o raftsafety.Observation, index uint64) raftsafety.Observation {
	entry := o.Entry
	o.Entry = func(i uint64) (raftsafety.Entry, bool) {
		e, ok := entry(i)
		e.Group = i == index
		return e, ok
	}
	return o
}

// unresponsive makes a server's disk unresponsive: a read of the log panics.
func unresponsive(o raftsafety.Observation) raftsafety.Observation {
	o.Silent = true
	o.Entry = func(i uint64) (raftsafety.Entry, bool) { panic(fmt.Sprintf("entry %d of %s is read", i, o.Server)) }
	return o
}

// sample holds the observations of the running servers at one moment.
type sample = []raftsafety.Observation

type raftCase struct {
	name         string
	observations []sample
	want         string // the violated invariant; "" for none
}

func checkObservations(t *testing.T, cases []raftCase) {
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			got := &violations{}
			m := raftsafety.New(got)
			for _, all := range c.observations {
				m.Observe(all)
			}
			if c.want == "" && len(got.names) > 0 || c.want != "" && !slices.Contains(got.names, c.want) {
				t.Errorf("Observe() reported the violations %q, want %q among them (none if empty)", got.names, c.want)
			}
		})
	}
}

func TestElectionInvariants(t *testing.T) {
	checkObservations(t, []raftCase{
		{"an election", []sample{
			{server(1, 2), server(2, 2), server(3, 2)},
			{asLeader(server(1, 3)), voted(server(2, 3), 3, 1), server(3, 3)},
			{asLeader(server(1, 3, 3, 3)), voted(server(2, 3, 3), 3, 1), server(3, 3)},
		}, ""},
		{"two leaders in two terms",
			[]sample{{asLeader(server(1, 3)), voted(asLeader(server(2, 4)), 4, 2), voted(server(3, 4), 4, 2)}}, ""},
		{"two leaders in one term",
			[]sample{{asLeader(server(1, 3)), voted(server(2, 3), 3, 1)},
				{asLeader(server(2, 3)), voted(server(3, 3), 3, 2)}},
			"election safety"},
		{"a leader without votes",
			[]sample{{asLeader(server(1, 3)), voted(server(2, 3), 3, 3), voted(server(3, 3), 3, 3)}},
			"votes of a majority"},
		{"a leader that was elected under its former address",
			[]sample{{server(1, 2)}, {moved(asLeader(server(1, 3))), voted(server(2, 3), 3, 1), server(3, 3)}}, ""},
		{"a leader without votes that has moved",
			[]sample{{server(1, 2)}, {moved(asLeader(server(1, 3))), voted(server(2, 3), 3, 3), server(3, 3)}},
			"votes of a majority"},
		{"a leader that has voted for another server, like all others",
			[]sample{{voted(asLeader(server(1, 3)), 3, 2), voted(server(2, 3), 3, 2), voted(server(3, 3), 3, 2)}},
			"votes of a majority"},
		{"a leader that has changed the membership",
			[]sample{{withConfigChange(asLeader(server(1, 3, 2, 3, 3)), 2), server(2, 3), server(3, 3)}}, ""},
		{"a leader whose voters are unknown",
			[]sample{{withoutVoters(asLeader(server(1, 3))), server(2, 3), server(3, 3)}}, ""},
		{"a leader without votes after a membership change in an earlier term",
			[]sample{{withConfigChange(asLeader(server(1, 3, 2, 3, 3)), 1), server(2, 3), server(3, 3)}},
			"votes of a majority"},
		{"a leader with voters that have forgotten their votes",
			[]sample{{asLeader(server(1, 3)), server(2, 3), server(3, 3)}}, "votes of a majority"},
		{"a leader with voters that are down or have voted again",
			[]sample{{asLeader(server(1, 3)), voted(server(2, 4), 4, 3)}}, ""},
		{"a second vote",
			[]sample{
				{voted(server(2, 3), 3, 1)}, {with(voted(server(2, 3), 3, 3), func(o *raftsafety.Observation) { o.Life = 2 })},
			},
			"one vote per term"},
		{"a vote after a crash that left only its term",
			[]sample{{withoutCandidate(voted(server(2, 3), 3, 1))}, {voted(server(2, 3), 3, 3)}}, ""},
		{"a vote whose candidate is forgotten",
			[]sample{{voted(server(2, 3), 3, 1)}, {withoutCandidate(voted(server(2, 3), 3, 1))}}, "one vote per term"},
		{"a vote that is forgotten",
			[]sample{
				{voted(server(2, 3), 3, 1)}, {with(voted(server(2, 3), 2, 1), func(o *raftsafety.Observation) { o.Life = 2 })},
			},
			"monotonic vote"},
		{"a term that is forgotten",
			[]sample{{server(2, 3)}, {with(server(2, 2), func(o *raftsafety.Observation) { o.Life = 2 })}},
			"monotonic term"},
		{"a disk that is replaced",
			[]sample{
				{voted(server(2, 3), 3, 1)}, {with(server(2, 0), func(o *raftsafety.Observation) { o.Life, o.ID = 2, "id9" })},
			},
			""},
		{"a bootstrap that is forgotten",
			[]sample{{server(2, 1)}, {with(server(2, 0), func(o *raftsafety.Observation) { o.Life = 2 })}}, ""},
	})
}

func TestLogInvariants(t *testing.T) {
	checkObservations(t, []raftCase{
		{"a different entry at one index", []sample{{server(1, 3, 2, 2)}, {server(2, 3, 2, 3)}}, "state machine safety"},
		{"a leader without a committed entry",
			[]sample{{server(1, 3, 2, 2)}, {voted(server(1, 3, 2, 2), 3, 2), asLeader(server(2, 3, 2))}},
			"leader completeness"},
		{"a leader with the committed entries in its snapshot", []sample{
			{server(1, 3, 2, 2, 2)},
			{voted(server(1, 3, 2, 2, 2), 3, 2),
				with(asLeader(server(2, 3)), func(o *raftsafety.Observation) { o.End, o.Committed, o.Applied = 3, 3, 3 })},
		}, ""},
		{"a leader with a different committed entry", []sample{
			{server(1, 3, 2, 2)},
			{voted(server(1, 3, 2, 2), 3, 2),
				with(asLeader(server(2, 3, 2, 3)), func(o *raftsafety.Observation) { o.Committed, o.Applied = 1, 1 })},
		}, "leader completeness"},
		{"a leader that is elected late", []sample{
			{server(1, 4, 2, 2, 4)},
			{server(1, 4, 2, 2, 4), voted(asLeader(server(2, 3, 2, 2)), 3, 2), voted(server(3, 4, 2, 2), 4, 1)},
		}, ""},
		{"a late leader without an earlier committed entry", []sample{
			{server(1, 2, 2, 2)}, {server(1, 4, 2, 2, 4)},
			{server(1, 4, 2, 2, 4), voted(asLeader(server(2, 3, 2)), 3, 2), voted(server(3, 4, 2, 2), 4, 1)},
		}, "leader completeness"},
		{"a commit index that decreases",
			[]sample{{server(1, 3, 2, 2)},
				{with(server(1, 3, 2, 2), func(o *raftsafety.Observation) { o.Committed = 1 })}},
			"monotonic commit index"},
		{"an applied index that decreases",
			[]sample{{server(1, 3, 2, 2)},
				{with(server(1, 3, 2, 2), func(o *raftsafety.Observation) { o.Applied = 1 })}},
			"monotonic applied index"},
		{"a log that ends before the applied index", []sample{
			{with(server(1, 3, 2, 2), func(o *raftsafety.Observation) { o.End = 1 })},
			{with(server(1, 3, 2, 2), func(o *raftsafety.Observation) { o.End = 1 })},
		}, "log covers applied state"},
		{"a log that ends early while a snapshot is installed",
			[]sample{{with(server(1, 3, 2, 2), func(o *raftsafety.Observation) { o.End = 1 })},
				{server(1, 3, 2, 2)}}, ""},
		{"a leader that commits what it has not stored",
			[]sample{{with(withoutVoters(asLeader(server(1, 3, 2, 3))), func(o *raftsafety.Observation) { o.Last = 1 })}},
			"leader stores first"},
		{"both indexes decrease after a restart",
			[]sample{
				{server(1, 3, 2, 2)},
				{with(server(1, 3, 2, 2), func(o *raftsafety.Observation) { o.Life, o.Committed, o.Applied = 2, 0, 0 })},
			},
			""},
	})
}

// Invariants that need no log are checked immediately, and the others once the log is readable.
func TestInvariantsWithUnresponsiveDisk(t *testing.T) {
	leader := func(log ...uint64) raftsafety.Observation {
		return with(asLeader(server(2, 3, log...)), func(o *raftsafety.Observation) { o.Committed, o.Applied = 1, 1 })
	}
	follower := func(log ...uint64) raftsafety.Observation {
		return with(voted(server(2, 4, log...), 3, 2), func(o *raftsafety.Observation) { o.Committed, o.Applied = 1, 1 })
	}
	initial := server(1, 3, 2, 2)
	voter := voted(server(1, 3, 2, 2), 3, 2)
	s1VotedForS3 := voted(server(1, 3, 2, 2), 3, 3)
	s3VotedForS3 := voted(server(3, 3), 3, 3)
	for _, c := range []struct {
		name                  string
		during                sample                 // observed while the disk is unresponsive
		wantDuring, wantTotal string                 // violations while the disk is unresponsive, and in total
		after                 raftsafety.Observation // observed once the log can be read
	}{
		{"a leader", sample{unresponsive(leader(2, 2)), voter}, "", "", leader(2, 2, 3)},
		{"a second leader", sample{unresponsive(leader(2, 2)), asLeader(server(1, 3, 2, 2))},
			"election safety", "election safety", leader(2, 2)},
		{"a leader without a committed entry", sample{unresponsive(leader(2)), voter}, "leader completeness",
			"leader completeness", leader(2)},
		{"a leader with a different committed entry", sample{unresponsive(leader(2, 3)), voter},
			"", "leader completeness", leader(2, 3)},
		{"a former leader with a different committed entry", sample{unresponsive(leader(2, 3)), voter},
			"", "leader completeness", follower(2, 3)},
		{"a leader without votes", sample{unresponsive(leader(2, 2)), s1VotedForS3, s3VotedForS3},
			"", "votes of a majority", leader(2, 2, 3)},
		{"a leader that has changed the membership", sample{unresponsive(leader(2, 2)), s1VotedForS3, s3VotedForS3},
			"", "", withConfigChange(leader(2, 2, 3), 3)},
		{"a former leader that may have changed the membership",
			sample{unresponsive(leader(2, 2)), s1VotedForS3, s3VotedForS3}, "", "",
			follower(2, 2, 4)},
		{"a different entry at one index", sample{unresponsive(server(2, 3, 2, 3))},
			"", "state machine safety", server(2, 3, 2, 3)},
		{"a leader that restarts before its log can be read", sample{unresponsive(leader(2, 3)), voter}, "", "",
			with(follower(2, 3), func(o *raftsafety.Observation) { o.Life = 2 })},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := &violations{}
			m := raftsafety.New(got)
			m.Observe(sample{initial})
			if elected := m.Observe(c.during); (len(elected) > 0) != c.during[0].Leader {
				t.Errorf("Observe() reported %d new leaders, want any: %t", len(elected), c.during[0].Leader)
			}
			if names := strings.Join(slices.Compact(got.names), ", "); names != c.wantDuring {
				t.Errorf("Observe() reported the violations %q while the disk is unresponsive, want %q", names,
					c.wantDuring)
			}
			m.Observe(sample{c.after})
			m.Observe(sample{c.after})
			if names := strings.Join(slices.Compact(got.names), ", "); names != c.wantTotal {
				t.Errorf("Observe() reported the violations %q in total, want %q", names, c.wantTotal)
			}
		})
	}
}

func TestCommittedEntriesStartAtIndexOne(t *testing.T) {
	m := raftsafety.New(&violations{})
	if elected := m.Observe(sample{asLeader(server(1, 2, 2, 2))}); len(elected) != 1 {
		t.Errorf("Observe() of a new leader reported %d elections, want 1", len(elected))
	}
	if elected := m.Observe(sample{asLeader(server(1, 2, 2, 2))}); len(elected) != 0 {
		t.Errorf("Observe() of a known leader reported %d elections, want 0", len(elected))
	}
	all, err := m.Committed(2)
	if err != nil || len(all) != 2 || string(all[1].Data) != "2 2" {
		t.Errorf("Committed(2) = %+v, %v; want entries 1 and 2", all, err)
	}
	if _, err := m.Committed(3); err == nil {
		t.Error("Committed(3) succeeded, want an error for an entry that was never observed")
	}
}

func TestRewindKeepsOnlyEarlierEntries(t *testing.T) {
	for _, c := range []struct {
		log  []uint64 // the terms in the log of the recovered server
		want []string
	}{
		{[]uint64{1, 1, 5}, nil},
		{[]uint64{1, 5, 5}, []string{"state machine safety"}},
	} {
		v := &violations{}
		m := raftsafety.New(v)
		m.Observe([]raftsafety.Observation{server(1, 1, 1, 1, 1)})
		m.Rewind(2)
		m.Observe([]raftsafety.Observation{server(2, 5, c.log...)})
		if !slices.Equal(v.names, c.want) {
			t.Errorf("after Rewind(2) of the log [1 1 1], the log %v violates %q, want %q", c.log, v.names, c.want)
		}
	}
}

func TestUnstored(t *testing.T) {
	uncommitted := func(o raftsafety.Observation) raftsafety.Observation {
		o.Committed, o.Applied = 1, 1
		return o
	}
	restarted := func(log ...uint64) raftsafety.Observation {
		return with(uncommitted(voted(server(1, 3, log...), 3, 1)), func(o *raftsafety.Observation) { o.Life = 2 })
	}
	leader := withoutVoters(asLeader(server(1, 3, 3)))
	ahead := uncommitted(server(2, 3, 3, 3))
	for _, c := range []struct {
		name            string
		follower, later raftsafety.Observation
		want            int
	}{
		{"a leader that restarts without the entry", ahead, restarted(3), 1},
		{"a leader that restarts with it", ahead, restarted(3, 3), 0},
		{"a leader that goes on", ahead, leader, 0},
		{"a leader with a new disk", ahead, with(restarted(3), func(o *raftsafety.Observation) { o.ID = "new" }), 0},
		{"a follower that is not ahead", server(2, 3, 3), restarted(3), 0},
		{"a follower with entries of an earlier term", with(server(2, 3, 2, 2), func(o *raftsafety.Observation) {
			o.Committed, o.Applied = 0, 0
		}), restarted(3), 0},
	} {
		var v violations
		m := raftsafety.New(&v)
		m.Observe(sample{leader, c.follower})
		m.Observe(sample{c.later})
		if got := m.Unstored(); got != c.want || len(v.names) > 0 {
			t.Errorf("%s: Unstored() = %d with the violations %q, want %d and none", c.name, got, v.names, c.want)
		}
	}
}

func TestMajorityStoresFirst(t *testing.T) {
	// The leader s1 has two entries when it is first seen, and then commits a third one.
	behind := func(n int) raftsafety.Observation { return voted(server(n, 3, 3, 3), 3, 1) }
	current := func(n int) raftsafety.Observation { return voted(server(n, 3, 3, 3, 3), 3, 1) }
	first := sample{asLeader(behind(1)), behind(2), behind(3)}
	leader := asLeader(current(1))
	withoutLog := with(behind(3), func(o *raftsafety.Observation) { o.First, o.Last = 0, 0 })
	withFourVoters := with(leader, func(o *raftsafety.Observation) { o.Voters = append(o.Voters, "id4") })
	checkObservations(t, []raftCase{
		{"one follower has the entry", []sample{first, {leader, current(2), behind(3)}}, ""},
		{"no follower has it", []sample{first, {leader, behind(2), behind(3)}}, "majority stores first"},
		{"only a server without a vote has it", []sample{first, {leader, behind(2), behind(3), current(4)}}, "majority stores first"},
		{"a follower is down", []sample{first, {leader, behind(2)}}, ""},
		{"a follower replaces its log", []sample{first, {leader, behind(2), withoutLog}}, ""},
		{"earlier voters have committed it", []sample{first, {withFourVoters, current(2), behind(3), behind(4)}}, ""},
	})
}
