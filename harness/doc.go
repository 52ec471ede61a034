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
//   - [Transactions] or [SQL] for a database with an isolation level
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
// The guides begin at docs/harness/tutorial.md.
package harness
