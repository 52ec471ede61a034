package nemesis

// Effects is a set of ways in which a fault can disturb a program. Each Kind declares its own. A check that some faults
// excuse names their effects, not their kinds, so that it stays right when a kind is added.
type Effects uint32

// The effects of faults.
const (
	LosesMessages  Effects = 1 << iota // packets are dropped, or connections break
	DelaysMessages                     // packets arrive late
	ReachesClients                     // the above also applies to nodes outside the Topology

	EndsProcess       // the process ends, and another starts later
	ShutsDown         // before it ends, the process runs for a while with some of its parts stopped
	PausesProcess     // the process stands still, and then continues
	DeniesDescriptors // the process cannot open files or sockets

	SetsClock        // the wall clock jumps
	ChangesClockRate // all clocks and timers of the node run fast or slow

	DelaysDisk    // operations on the disk take longer, without a bound
	FailsDisk     // operations on the disk return errors
	LosesUnsynced // the disk loses data that were not synced
	LosesDisk     // the disk may lose anything, including the node's identity

	ReplacesDisk   // the node gets another disk; it comes with LosesDisk
	ChangesAddress // the node gets another IP address
	ChangesName    // the node gets another host name
	ChangesRole    // the node runs as another kind of member
	LeavesCluster  // the node, or an operator, tells the others to forget it

	MovesLeader  // the leader may hand over its role in an orderly way
	UndoesWrites // the cluster as a whole may lose acknowledged writes, as when a backup is restored
)

// Sets of related effects.
const (
	DisturbsNetwork = LosesMessages | DelaysMessages
	ChangesClock    = SetsClock | ChangesClockRate
	// BlocksProcess are the effects that can hold up a running process for any length of time.
	BlocksProcess = PausesProcess | DeniesDescriptors | DelaysDisk | FailsDisk
	// DelaysTimers are the effects that can make a running process act late, such as at the end of a lease.
	DelaysTimers = BlocksProcess | ChangesClockRate
	// ChangesMachine are the effects after which a node is not the machine that it was.
	ChangesMachine = ReplacesDisk | ChangesAddress | ChangesName | ChangesRole
	// EndsMembership are the effects after which the other nodes may rightly drop the member that they knew.
	EndsMembership = LosesDisk | ChangesName | ChangesRole | LeavesCluster
)

// Any reports whether e has at least one of the given effects.
func (e Effects) Any(of Effects) bool { return e&of != 0 }

// Only reports whether e has some of the given effects, and no others.
func (e Effects) Only(of Effects) bool { return e.Any(of) && !e.Any(^of) }

// EffectsOf returns all effects that the faults can have.
func (c Topology) EffectsOf(faults ...Fault) Effects {
	var all Effects
	c = c.withBuiltIn()
	for _, f := range faults {
		kind, _ := c.kind(f.Kind)
		all |= kind.Effects
	}
	return all
}

// ClassOf returns the part of a machine that a kind of fault disturbs most, for its colour in reports: "disk", "process",
// "clock" or "network". It is "action" for an action, and "other" for a kind without effects.
func (c Topology) ClassOf(name string) string {
	kind, _ := c.kind(name)
	switch e := kind.Effects; {
	case kind.isAction:
		return "action"
	case e.Any(DelaysDisk | FailsDisk | LosesDisk):
		return "disk"
	case e.Any(EndsProcess | PausesProcess | DeniesDescriptors):
		return "process"
	case e.Any(ChangesClock):
		return "clock"
	case e.Any(DisturbsNetwork):
		return "network"
	}
	return "other"
}
