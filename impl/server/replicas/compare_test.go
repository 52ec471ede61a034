package replicas

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"tribune/impl/base/fault"
)

// lastIndex is the end of the leader's log in these tests.
const lastIndex = 10

// A fake is a Replica whose state is one character: a letter stands for its data, in upper case for a nonvoter. "-" is
// silent, "~" falls silent after Begin, "?" is of an earlier release, and ">" has applied more than the leader has.
type fake struct {
	state    string
	findings Findings
}

func (f *fake) Begin(ctx context.Context, _ BeginRequest) (Beginning, error) {
	switch f.state {
	case "-":
		<-ctx.Done()
		return Beginning{}, ctx.Err()
	case "?":
		return Beginning{}, fault.New(fault.Invalid, "unknown request")
	case ">":
		return Beginning{Index: lastIndex + 1}, nil
	}
	return Beginning{Index: lastIndex, Findings: f.findings}, nil
}

func (f *fake) Digest(ctx context.Context, _ DigestRequest) (Digest, error) {
	if f.state == "~" {
		<-ctx.Done()
	}
	return Digest{Tables: map[string]string{"kv": strings.ToLower(f.state)}}, ctx.Err()
}

func (f *fake) Remember(_ context.Context, req RememberRequest) (Findings, error) {
	f.findings = req.Findings
	return f.findings, nil
}

func (f *fake) Rows(context.Context, RowsRequest) ([]Row, error) { return nil, errNoRound }

// compare runs a round on fakes with the given states, which have the IDs s0, s1 and so on.
func compare(t *testing.T, fakes []fake, states string, leader int) *Round {
	t.Helper()
	var servers []Server
	for i, state := range strings.Split(states, "") {
		fakes[i].state = state
		id := fmt.Sprint("s", i)
		node := id
		if state == "-" {
			node += ":8300" // gossip may have forgotten its name
		}
		servers = append(servers, Server{Node: node, ID: id, Voter: state == strings.ToLower(state), Replica: &fakes[i]})
	}
	self := servers[leader]
	round, err := Compare(t.Context(), self, slices.Delete(servers, leader, leader+1), func() (uint64, error) { return lastIndex, nil })
	if err != nil {
		t.Fatalf("Compare(%s) = %v, want success", states, err)
	}
	return round
}

func TestVerdict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for states, want := range map[string]string{
			"a":     "agrees",
			"aa-":   "agrees agrees skipped",
			"aa~":   "agrees agrees skipped",
			"a??":   "agrees skipped skipped",
			"aab":   "agrees agrees differs",
			"abb":   "differs agrees agrees",
			"aa>":   "agrees agrees differs",
			"ab":    "disputed disputed",
			"ab-":   "disputed disputed skipped",
			"a>-":   "disputed disputed skipped",
			"a>>":   "disputed disputed disputed",
			"abc":   "disputed disputed disputed",
			"aabb":  "disputed disputed disputed disputed",
			"aab--": "disputed disputed disputed skipped skipped",
			"abbbc": "differs agrees agrees agrees differs",
			"aBB":   "agrees differs differs",
		} {
			var got []string
			for _, s := range compare(t, make([]fake, len(states)), states, 0).Report().Servers {
				got = append(got, s.Status)
			}
			if strings.Join(got, " ") != want {
				t.Errorf("Compare(%s) = %v, want %s", states, got, want)
			}
		}
	})
}

func TestDeposedLeaderBlamesNobody(t *testing.T) {
	deposed := errors.New("not the leader")
	leader, ahead := Server{Replica: &fake{state: "a"}}, Server{Replica: &fake{state: ">"}}
	round, err := Compare(t.Context(), leader, []Server{ahead}, func() (uint64, error) { return lastIndex, deposed })
	if !errors.Is(err, deposed) {
		t.Errorf("Compare() without a confirmation = %+v, %v; want %v", round, err, deposed)
	}
}

func TestFindingsLastUntilAMajorityAgrees(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fakes := make([]fake, 3)
		for _, step := range []struct {
			what, states string
			leader       int
			want         string
		}{
			{"s2 differs", "aab", 0, "s2"},
			{"it stops", "aa-", 0, "s2"},
			{"the leader changes", "aa-", 1, "s2"},
			{"it leads, and is compared with nobody", "~~b", 2, "s2"},
			{"it is repaired while s0 is down", "-aa", 1, ""},
			{"s0 leads, with outdated findings", "aa-", 0, ""},
			{"two servers are disputed", "ab-", 0, "s0 s1"},
			{"the third one decides", "abb", 0, "s0"},
		} {
			got := compare(t, fakes, step.states, step.leader).Findings.Differing
			if strings.Join(got, " ") != step.want {
				t.Fatalf("%s: Compare(%s) finds %v, want %q", step.what, step.states, got, step.want)
			}
		}
	})
}

func TestPacerRestsAsLongAsItWorks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPacer(restAfterRound)
		for _, c := range []struct{ work, wantRest time.Duration }{{0, 500 * time.Millisecond}, {3 * time.Second, 3 * time.Second}} {
			time.Sleep(time.Minute)
			done, _ := p.admit(t.Context())
			time.Sleep(c.work)
			done()
			ended := time.Now()
			impatient, cancel := context.WithTimeout(t.Context(), c.wantRest/2)
			if _, err := p.admit(impatient); err == nil {
				t.Fatalf("admit() within %v of a job of %v succeeded, want an error", c.wantRest/2, c.work)
			}
			cancel()
			done, _ = p.admit(t.Context())
			if rest := time.Since(ended); rest != c.wantRest || Pause(c.work) <= rest {
				t.Errorf("after a job of %v, admit() waits %v and Pause() = %v; want %v and more", c.work, rest, Pause(c.work), c.wantRest)
			}
			done()
		}
	})
}
