package harness

import (
	"time"

	"tribune/harness/internal/checker"
	"tribune/harness/internal/hazard"
	"tribune/linearizability"
	"tribune/sim"
	"tribune/sim/exercise"
)

// observations are the harness-specific part of a result, which the child process sends to its parent.
type observations struct {
	History    []linearizability.Op
	Details    []opDetail // of the operations of a typedWorkload
	Roles      []RoleInterval
	Ends       []End
	Recoveries []sim.Recovery
	Broken     string // why the run cannot be checked

	FinalPhase     int                       // the length of the history before the final phase; 0 if there is none
	Overdue        []linearizability.Anomaly // the answers that the final phase did not get
	LacksLeaseTime bool                      // Overdue advises a longer Lock.Lease too
	Pauses         []checker.Pause           // of the holders of locks

	AfterFaults, AtEnd checker.Responses
	Health             []health // in the order of System.processes
	Loopback           string   // describes a node that listens only on loopback addresses, if any
	LastExit           string   // quotes the last process that exited on its own after the faults, if Ends omits its words
	Unstarted          string   // describes a node that never started, if any
	LostNames          bool     // a power failure undid a change of a directory, on a disk without Ordered

	NodesTalk  bool          // Independent nodes have sent each other data
	FullDiskAt time.Duration // when a disk may first have reached System.Disk.Capacity; 0: never

	BusyLoops []busyLoop
	FileCalls []hazard.FileCall // see run.observeFileCalls

	Losses     []powerLoss // those that their events do not name in full
	ShortReads []shortRead

	Kills   []Kill          // without Ops
	Goals   map[string]bool // those of assertions
	Caveats []string
	Gaps    []exercise.Gap // see run.addGap

	ChoosesNodes bool // Generate or Do has sent an operation to another node than the client's
	Written      volume
	WroteFile    bool // a node or a sidecar has changed its disk
}
