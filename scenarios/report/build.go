package report

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"tribune/internal/text"
	"tribune/linearizability"
	"tribune/page"
	"tribune/scenarios/plan/explain"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/spec"
	"tribune/scenarios/verdict"
	"tribune/sim/exercise"
	"tribune/sim/likelihood"
)

// Build returns the data of a page for a run and its trace. dir is the report's directory, which the commands on
// the page refer to.
func Build(r Run, dir string, recording io.Reader) (page.Data, error) {
	result := r.Result
	p := page.Run{
		Facts: facts(r), Verdicts: verdicts(result), Ops: ops(r), Role: r.Plan.Role,
		Settings: scenarioYAML(r.Plan), Plan: explain.Plan(r.Plan), Replay: commands(r, dir), Picture: result.Picture,
		Likelihood: r.Likelihood, Steps: stepLines(result), Measures: pageMeasures(result.Measures),
		Notes:    slices.Concat(explain.Notes(r.Scenario), explain.Unmeasured(r.Scenario, result.Measures)),
		Warnings: result.Exercised.Texts(exercise.Warning), Remarks: remarks(result),
	}
	hasMeasures := len(result.Measures.Values) > 0
	if timing := explain.RaftTiming(r.Plan.Scenario); timing != "" && hasMeasures {
		p.Notes = append(p.Notes, timing)
	}
	if all := r.Plan.Scenario.Datacenters; len(all) > 0 {
		p.Group = func(node string) string {
			dc := spec.DatacenterOf(node)
			return spec.DatacenterName(dc) + " · " + all[dc].Region
		}
	} else {
		p.Group = r.Plan.Scenario.ZoneOf
	}
	for _, f := range slices.Concat(result.Faults, result.Toured.Faults) {
		p.Faults = append(p.Faults, page.Injection{At: f.At, Until: f.Until, Kind: f.Kind, Nodes: f.Nodes,
			Sides: f.Sides, Text: f.Description(), Class: r.Plan.Scenario.FaultTopology().ClassOf(f.Kind)})
	}
	for _, phase := range result.Toured.Phases {
		p.Tour = append(p.Tour, page.Phase{
			From: int64(phase.At), Until: int64(cmp.Or(phase.Until, result.Virtual)), Name: phase.Name, Text: phase.String(),
		})
	}
	for _, l := range result.Leaders {
		p.Reigns = append(p.Reigns, page.Lead{Node: l.Server, Role: "leader", At: l.At, Until: l.Until, Term: l.Term})
	}
	for _, s := range r.Plan.Servers {
		c := s.Clock()
		p.Clocks = append(p.Clocks, page.Start{Node: s.Name, Offset: c.Skew, Rate: float64(c.Num) / float64(c.Den)})
	}
	if d := r.Died; d != nil {
		p.Died = &page.Death{Cause: d.Cause(), End: d.Err.Error(), Output: headAndTail(d.Output)}
	}
	return page.Build(p, recording)
}

// remarks returns the gaps that a run was expected to have, its deposed leaders and, if it failed, its stuck goroutines.
func remarks(r verdict.Result) []string {
	var all []string
	for _, note := range r.Exercised.Texts(exercise.Note) {
		all = append(all, "note: "+note)
	}
	for _, d := range r.Depositions {
		all = append(all, "leader: "+d.String())
	}
	if len(r.Deadlocks) > 0 && !r.OK() {
		all = append(all, "stuck: "+strings.Join(r.Deadlocks, "\n"))
	}
	return all
}

// stepLines returns the last steps of a stepwise run, as lines for the shell.
func stepLines(r verdict.Result) string {
	if r.Stepped == nil {
		return ""
	}
	lines := r.Stepped.Shell
	if omitted := len(r.Stepped.Steps) - len(lines); omitted > 0 {
		note := fmt.Sprintf("# after %s; simctl shrink finds those that a failure needs", text.Count(omitted, "step"))
		lines = slices.Concat([]string{note}, lines)
	}
	return strings.Join(lines, "\n")
}

func facts(run Run) page.Facts {
	r := run.Result
	return page.Facts{
		Scenario: r.Scenario, About: strings.TrimSpace(run.Plan.Scenario.About), Seed: r.Seed, OK: r.OK(),
		Fingerprint: r.Fingerprint,
		Virtual:     int64(r.Virtual), Healed: int64(r.Healed), Took: int64(run.Took), Happened: r.Events,
		Memory: r.PeakMemory,
		Done:   r.Ops.OK, Refused: r.Ops.Failed, Unknown: r.Ops.Unknown,
		Mutant: run.Mutant, Options: shellWords(run.Flags),
	}
}

// scenarioYAML returns the run's scenario as YAML, with its seed. For a storm it is the generated scenario, which is no
// longer marked as a storm.
func scenarioYAML(p spec.Plan) string {
	s := p.Scenario
	s.Storm = false
	s.Seed = p.Seed
	return string(format.Write(s, ""))
}

func commands(r Run, dir string) []page.Command {
	all := []page.Command{
		{Line: simctl("replay", dir), About: "replay this run exactly and compare the fingerprints"},
		{Line: r.rerunCommand("-report", "runs"), About: "run the current version of the scenario file with this seed"},
		{Line: r.explainCommand(), About: "describe the plan generated from the seed"},
		{Line: simctl("debug", dir), About: "step through the run and inspect its nodes"},
		{Line: simctl("trace", dir),
			About: "print every event; filter with -node, -kind, -from and -to; -json prints JSON Lines"},
	}
	if !r.Result.OK() && len(r.Likelihood) == 0 && !r.Verbose {
		all = append(all, page.Command{Line: r.rerunCommand("-likelihood", strconv.Itoa(likelihood.DefaultFutures)),
			About: "plot how likely the failure was over time, to see when the run went wrong; takes many runs"})
	}
	return all
}

// rerunCommand returns the command that repeats the run, provided that the scenario file has not changed.
func (r Run) rerunCommand(extra ...string) string {
	words := []string{"run"}
	if r.Mutant != "" {
		words = append(words, "-mutant", r.Mutant)
	}
	return simctl(slices.Concat(words, r.seedFlag(), r.Flags, extra, []string{r.File})...)
}

// explainCommand returns the command that describes the plan. It omits -v, which does not affect the plan.
func (r Run) explainCommand() string {
	flags := slices.DeleteFunc(slices.Clone(r.Flags), func(flag string) bool { return flag == "-v" })
	return simctl(slices.Concat([]string{"explain"}, r.seedFlag(), flags, []string{r.File})...)
}

// simctl returns the shell command that runs simctl with the arguments.
func simctl(args ...string) string { return "simctl " + shellWords(args) }

// shellWords returns arguments as they are typed in a shell.
func shellWords(args []string) string {
	var words []string
	for _, arg := range args {
		words = append(words, text.ShellQuote(arg))
	}
	return strings.Join(words, " ")
}

func (r Run) seedFlag() []string { return []string{"-seed", strconv.FormatUint(r.Plan.Seed, 10)} }

// ops returns the KV operations, the transactions and the lock operations, in that order.
func ops(run Run) []page.Op {
	r := run.Result
	name := run.Plan.ClientName
	var all []page.Op
	for _, o := range r.History {
		all = append(all, page.OfKey(name(o.Client), o))
	}
	for _, t := range r.Transactions {
		var keys []string
		for _, s := range t.Steps {
			if !slices.Contains(keys, s.Key) {
				keys = append(keys, s.Key)
			}
		}
		slices.Sort(keys)
		request, response := describeTxn(t)
		all = append(all, page.Op{
			ID: t.ID, Client: name(t.Client), Kind: "txn", Key: strings.Join(keys, "+"),
			Outcome: page.Outcome(t.Outcome, t.Done),
			Call:    t.Call, Return: t.Return, What: request, Answer: response, Error: t.Error,
		})
	}
	if r.Lock == nil {
		return all
	}
	for _, o := range r.Lock.History {
		request, response := describeLock(o)
		all = append(all, page.Op{
			ID: o.ID, Client: name(o.Client), Kind: string(o.Kind), Key: "lock",
			Outcome: page.Outcome(o.Outcome, o.Done || o.Kind == linearizability.LockRead),
			Call:    o.Call, Return: o.Return, What: request, Answer: response, Error: o.Error,
		})
	}
	return all
}

// verdicts converts the verdicts of a result for the page.
func verdicts(r verdict.Result) []page.Verdict {
	all := []page.Verdict{}
	for _, v := range r.Verdicts {
		all = append(all, page.Verdict{Check: v.Check, Means: describeCheck(v.Check), Expected: v.Expected, Got: v.Got,
			OK: v.OK, Text: v.Text, Findings: Findings(r, v)})
	}
	return all
}
