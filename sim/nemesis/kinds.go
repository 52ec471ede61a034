package nemesis

import "time"

// Kind defines a kind of fault. Faults that only Tribune's agents have are in scenarios/spec/faults. To add a kind for any cluster:
//
//  1. Write its value in kinds_network.go, kinds_process.go, kinds_clock.go, kinds_disk.go or kinds_life.go, and add it to
//     Kinds. Its function begin changes the network (sim/simnet), the disk (sim/simdisk/faults.go), the clock
//     (sim/clock.go) or the process (sim/node.go).
//  2. To have storms generate it, add its name to survivableKinds in scenarios/plan/draw. Leave DefaultMix alone: a further
//     kind there changes the cases of every user's harness test.
//  3. Add the names by which people would look for it to synonyms.go, and a test case to nemesis_test.go.
//  4. Describe it in docs/reference/scenario-keys.md; go test ./scenarios/plan/format reports what is missing from that page. Add
//     it to the table in docs/reference/measures.md that says when a fault has had an effect.
type Kind struct {
	Name string
	// Takes lists the fields of a Fault that this kind accepts, besides kind, at, for, every, jitter, optional and
	// the fields of a trigger. Topology.Check rejects all other fields. Required ones end in "!", except that a
	// partition with groups, of a single link, or of some connections of its target needs no shape.
	Takes []string
	// Role is the default target of a custom kind (Topology.Kinds).
	Role string
	// Words is the format of the fault's description; %s is the target.
	Words string
	// Instant marks a fault without a duration. Its Fault.For only delays the trigger fault-ends.
	Instant bool
	// Restarts marks a fault that ends a process and restarts it when the fault ends, which is
	// after 1 ms if it has no duration.
	Restarts bool
	// Effects are the ways in which the fault can disturb a program.
	Effects Effects

	isAction bool // see Action
	// begin injects the fault into nodes and returns the function that ends the fault; nil for a custom
	// kind, which Cluster.Begin injects.
	begin func(n *Nemesis, s Injection, targets []string) (end func())
	// noEffect says why an injection has changed nothing, unless begin calls Nemesis.markEffective. It is empty for a
	// kind that always changes something.
	noEffect string
	// noEffectOf replaces noEffect if the reason depends on the fault's fields.
	noEffectOf func(f Fault) string
	// describe replaces Words if the description depends on the fault's fields.
	describe func(s Injection, loc location) string
	// check reports wrong values of the fields; may be nil.
	check func(c *checker)
	// randomize sets the fields of a random fault; may be nil.
	randomize func(f *Fault, d randomParams)
}

// randomParams holds the random values from which a generated fault is built. All of them are generated for every
// kind, so that the random numbers one kind needs do not shift those of another.
type randomParams struct {
	strength float64 // between 0 and 1
	shape    string  // of a partition
	backward bool    // a clock jumps back
}

// between interpolates between two durations by the fault's strength.
func (d randomParams) between(low, high time.Duration) Duration {
	return Duration{Duration: low + time.Duration(d.strength*float64(high-low))}
}

// Kinds lists the kinds of faults for any cluster.
func Kinds() []Kind {
	return []Kind{
		partition(), flap(), loss(), slowLink(), gray(), throttle(), reset(), forget(), reject(),
		kill(), power(), restart(), pause(), noDescriptors(),
		clockJump(), clockDrift(),
		diskFull(), diskSlow(), diskStall(), diskError(), diskReadOnly(), bitRot(),
		readdress(), swapAddresses(), rename(), wipe(), clone(),
	}
}
