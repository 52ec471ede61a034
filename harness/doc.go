// Package harness finds bugs in your own distributed program. It runs the program in a
// simulated world, injects faults, checks the history of client operations, and shrinks
// a case that fails.
//
// The program can be an ordinary func main that uses packages net and os: each node has a network stack,
// a disk, a clock and a process of its own. A [System] describes the programs of the nodes
// and the operations of the clients, which a [Workload] can provide: for a key/value store, a [Store] with revisions,
// a [Log], a [Queue] or a [Lock]. The world needs a patched Go runtime, so tests begin with
//
//	func systems() harness.Systems { return harness.Systems{"notes": {...}} }
//
//	func TestMain(m *testing.M) { systems().Main(m) }
//
// Each run executes in a separate process, and is determined by its [Case]: with the same binary, equal cases
// give identical runs. [Systems.Find] generates cases until one fails, and shrinks it. [Systems.Run] runs one
// case, such as one that was loaded from a file.
//
// The directory examples/notes has a program with a bug, and the test that finds it.
package harness
