package scenarios_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"tribune/internal/testenv"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/runner"
	"tribune/scenarios/verdict"
	"tribune/sim/exercise"
	"tribune/sim/launch"
)

// tourOf returns a small scenario that ends with some chores.
func tourOf(chores string) string {
	return "workload: {rate: 2}\nduration: 20s\nrecovery: {brief: true, tour: true, chores: [" + chores + "]}\n"
}

const (
	oneServer   = "topology: {servers: 1, agents: 1, clients: 1}\n"
	stepsToTour = "topology: {servers: 1, agents: 1}\nrecovery: {tour: true, each_leads: true, chores: []}\n"
)

// TestLongWhatIsLeftOutFailsAStrictRun requires that each gap is named, and that no other check fails for it.
func TestLongWhatIsLeftOutFailsAStrictRun(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	for name, c := range map[string]struct{ text, want string }{
		"a stop that the settings rule out": {
			oneServer + tourOf("") + "config: {servers: {session_ttl_min: 15s}}",
			`stop "expiry".*Invalid Session TTL(?s:.*)census`,
		},
		"a chore that ends half-way": {
			oneServer + tourOf("client-outage") + "config: {all: {http_config: {use_cache: false}}}",
			`use_cache is false at s1, a1\n.*chore "client-outage".*want.*\n.*census`,
		},
		"a stop that written steps rule out": {
			stepsToTour + `steps: [{do: restart, at: s1, file: ttl.hcl, body: 'session_ttl_min = "15s"'}]`,
			`stop "expiry".*Invalid Session TTL`,
		},
		"steps that end with a stopped agent": {
			stepsToTour + "steps: [{do: stop, at: a1}]",
			`the tour, since .* stopped.*\n.*each_leads, since`,
		},
		"steps that end with an expected violation": {
			stepsToTour + "checks: {invariants: violated}\nsteps: [{http: GET /v1/kv/none, status: 200}]",
			`the tour, since .* violation`,
		},
		"checks that steps do not evaluate": {
			"topology: {servers: 1}\nchecks: {outage: 1s, durable: violated}\nsteps: [{http: PUT /v1/kv/a}]",
			`checks.durable, checks.outage`,
		},
		"a chore that does not fit": {
			oneServer + tourOf("leader-outage") + "allow: {missed_faults: true}",
			`chore "leader-outage", which needs three servers`,
		},
		"a renamed machine beside restorers": {
			"topology: {servers: 3, clients: 1}\nworkload: {rate: 2, restorers: 1}\nduration: 20s\nrecovery: {brief: true, tour: true}\n" +
				"faults: [{kind: rename, target: s3, at: 8s}]",
			`the tour, since a machine was renamed`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := runText(t, c.text+"\nstrict: true")
			for _, v := range r.Verdicts {
				if want := v.Check != verdict.Exercised; v.OK != want {
					t.Errorf("the verdict %s has OK = %t, want %t: %s", v.Check, v.OK, want, v.Text)
				}
			}
			if got := strings.Join(r.Exercised.Texts(exercise.Failure), "\n"); !regexp.MustCompile(c.want).MatchString(got) {
				t.Errorf("the gaps that fail the run are:\n%s\nwant a match of %#q", got, c.want)
			}
		})
	}
}

// Shrinking writes the steps of a storm down, with the models. Their first lap shows their damage, so it excuses nothing.
func TestLongStepsWithModelsExcuseNoStop(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	r := runText(t, stepsToTour+"stepwise: {models: true}\n"+`steps: [{do: restart, at: s1, file: ttl.hcl, body: 'session_ttl_min = "15s"'}]`)
	if got, want := r.Recovery.Tour, " failed after the steps: "; got.OK || !strings.Contains(got.Text, want) {
		t.Fatalf("Recovery.Tour = %+v, want a failure with %q", got, want)
	}
	if at, lap := r.Toured.FailedAt, r.Toured.Phases[0]; at <= lap.At || at >= lap.Until {
		t.Errorf("Toured.FailedAt = %v, want the time of the first failure, before the end of %+v", at, lap)
	}
}

func TestLongTourIsRecorded(t *testing.T) {
	testenv.Long(t)
	t.Parallel()
	s, err := format.Parse("tour.yaml", []byte("topology: {servers: 3, clients: 1}\nstrict: true\n"+tourOf("restart")))
	if err != nil {
		t.Fatal(err)
	}
	var reported []string
	r, err := runner.Run(t.Context(), "", runner.Order{Scenario: *s, Seed: 1}, launch.Perturb{}, runner.Listener{
		Progress: func(p runner.Progress) { reported = append(reported, p.Tour) },
	})
	if err != nil || !r.OK() {
		t.Fatalf("Run() has the verdicts %+v and the error %v, want a pass", r.Verdicts, err)
	}
	var recorded []string
	for _, p := range r.Toured.Phases {
		recorded = append(recorded, p.Name)
	}
	want := []string{verdict.LapPhase, "restart", verdict.LapPhase}
	if reported = slices.Compact(reported)[1:]; !slices.Equal(recorded, want) || !slices.Equal(reported, want) {
		t.Fatalf("the result has the phases %q, and the progress %q; want %q", recorded, reported, want)
	}
	chore, lastLap := r.Toured.Phases[1], r.Toured.Phases[2]
	if last := r.Leaders[len(r.Leaders)-1]; last.At < chore.At || last.Until < lastLap.Until {
		t.Errorf("the last leader is %+v, want one from the chore %+v to the end at %v", last, chore, lastLap.Until)
	}
	restarted := r.Toured.Faults[0].Nodes[0]
	if got, want := strings.Join(r.Exercised.Texts(exercise.Note), "\n"), "leaks of memory at "+restarted+" before"; !strings.Contains(got, want) {
		t.Errorf("the notes are %q, want one with %q", got, want)
	}
}
