// Package harness finds bugs in your own distributed program. It runs the program in a simulated world, injects
// faults, checks the history of client operations, and shrinks a case that fails. The program can be an ordinary
// func main that uses packages net and os: each node has a network stack, a disk, a clock and a process of its own.
//
// # A first test
//
// A first test needs three fields of a [System], and two methods of [Systems]:
//
//	func systems() harness.Systems {
//		return harness.Systems{"notes": {
//			Nodes:    []string{"a"},
//			Main:     func(string) sim.Main { return sim.Main{Func: main} },
//			Workload: harness.HTTP{Port: 8080},
//		}}
//	}
//
//	func TestMain(m *testing.M) { systems().Main(m) } // rebuilds the test with a deterministic Go runtime
//
//	func TestNotes(t *testing.T) { systems().Test(t, "notes", harness.Search{}) }
//
// The [Workload] is the program's client, and brings its check:
//
//   - [HTTP], [Redis] or [Library] for a plain key/value store
//   - [Store], [Log], [Queue] or [Lock], which adapt your own client to that kind of system
//
// For anything else, set the System's Generate, Do and Anomalies instead. The directory examples/notes has a program
// with a bug, and the test that finds it. For an application that uses Consul, [WithLocalAgents] adds a cluster, and a
// client agent on each machine.
//
// # After a finding
//
// Each run executes in a separate process, and is determined by its [Case]: with the same binary, equal cases give
// identical runs. [Systems.Test] saves a failing case in testdata/harness, and runs it first from then on. With go test,
// -harness.case FILE replays a case, and -harness.time DURATION searches new cases for that long.
// [Systems.TestAll] goes on after a finding, and [Accepted] sets a known one aside.
//
// All other names are optional. They tune the faults, report roles, or give a program access to results.
package harness

// The files of this package, by subject:
//
//   - The system: system.go and valid.go; its further processes (sidecar.go), their order (order*.go), an operator's actions
//     (actions.go), and earlier revisions (revisions.go). case.go, targets.go and clientfaults.go give a run its faults.
//     mismatch.go and settings.go notice if a test describes another system than its runs have.
//   - A run: run.go is the child process. It observes roles (state.go, roles_outside.go), processes (recovery.go, kills.go)
//     and assertions (assertions.go), and ends with the wait of overtime.go and the requests of final*.go.
//   - Its verdict: check*.go begins it; agree.go, eventual.go, exclusive.go and lostwrites.go are checks. exercised.go,
//     caveats.go, lacks.go and independent.go tell what a run did not test, and untested.go what a search did not.
//     problems.go and kinds.go name the findings; diagnose.go and causes.go explain them.
//   - The search: find.go and survey.go, within bounds.go and deadline.go, steered by guide.go, goals.go and hazards.go.
//     shrinker.go and likelihood.go work on a failing case; worker.go serves a campaign.
//   - Loads: load.go applies one to a run, load_plan.go and marathon.go choose those of a search, and load_hint.go says
//     how to exclude one.
//   - Bursts: bursts*.go. Saved cases: saved*.go.
//   - Workloads: workload.go, and one workload_*.go each. session.go and streams.go are what the typed ones share;
//     store_*.go and queue_final.go belong to one of them.
//   - The cluster of an application on Consul: tribune*.go, and clientless.go for a test without clients.
//   - Output: replay.go and events.go print a run, page.go draws it, debug.go steps through it, and progress.go follows a search.
