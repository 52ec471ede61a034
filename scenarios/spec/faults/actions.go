package faults

import (
	"slices"

	"tribune/sim/nemesis"
)

// The names of the operator's actions, besides Leave.
const (
	TransferLeader  = "transfer-leader"
	RemovePeer      = "remove-peer"
	ForceLeave      = "force-leave"
	Join            = "join"
	Reload          = "reload"
	Maint           = "maint"
	SnapshotSave    = "snapshot-save"
	SnapshotRestore = "snapshot-restore"
	Keyring         = "keyring"
	Recover         = "recover"
)

// Actions lists the operator's actions, besides Leave. Package cluster runs their commands.
func Actions() []nemesis.Kind {
	const once, lasting = false, true
	return []nemesis.Kind{
		nemesis.Action(TransferLeader, "an operator runs transfer-leader for %s", once, nemesis.MovesLeader),
		nemesis.Action(RemovePeer, "an operator runs remove-peer for %s", once, nemesis.LeavesCluster|nemesis.MovesLeader),
		nemesis.Action(ForceLeave, "an operator runs force-leave for %s", once, nemesis.LeavesCluster),
		nemesis.Action(Join, "an operator runs join with the address of %s", once, 0),
		atTarget(nemesis.Action(Reload, "an operator runs reload at %s", once, 0)),
		atTarget(nemesis.Action(Maint, "an operator puts %s into maintenance", lasting, 0)),
		atTarget(nemesis.Action(SnapshotSave, "an operator saves a snapshot at %s", once, 0)),
		atTarget(nemesis.Action(SnapshotRestore, "an operator restores the last snapshot at %s", once, nemesis.UndoesWrites)),
		atTarget(nemesis.Action(Keyring, "an operator installs, lists and removes a gossip key at %s", once, 0)),
		atTarget(nemesis.Action(Recover, "all servers stop, and an operator recovers the cluster from %s", lasting,
			nemesis.EndsProcess|nemesis.UndoesWrites)),
	}
}

// atTarget completes an action whose command goes to its target, and to no other node.
func atTarget(k nemesis.Kind) nemesis.Kind {
	k.Takes = slices.DeleteFunc(k.Takes, func(key string) bool { return key == "with" })
	return k
}
