package mutants

import "tribune/sim/detrt/overlay"

func blindCAS() Mutant {
	return Mutant{
		Name:     "blind-cas",
		Area:     "state store",
		Bug:      "a check-and-set ignores the index",
		Scenario: "partition.yaml",
		Patches: []overlay.Patch{{
			Name: "blind-cas",
			Why:  "two writers both succeed",
			File: "tribune/impl/fsm/kv/kv.go",
			Old:  "if old == nil && e.ModifyIndex != 0 || old != nil && old.ModifyIndex != e.ModifyIndex {",
			New:  "if old != nil && old.ModifyIndex == 0 {",
		}},
	}
}

func twoNames() Mutant {
	return Mutant{
		Name:     "two-names",
		Area:     "catalog",
		Bug:      "a renamed node and its services stay in the catalog under the old name",
		Origin:   "hashicorp/consul#3974",
		Scenario: "renames.yaml",
		Patches: []overlay.Patch{{
			Name: "two-names",
			Why:  "clients use a node that does not exist any more",
			File: "tribune/impl/fsm/catalog/register.go",
			Old:  "	if renamed != nil { // the node has a new name\n		n.CreateIndex = renamed.CreateIndex\n",
			New:  "	if renamed != nil && renamed.Node == \"\" {\n		n.CreateIndex = renamed.CreateIndex\n",
		}},
	}
}

func takenName() Mutant {
	return Mutant{
		Name:     "taken-name",
		Area:     "catalog",
		Bug:      "a node takes the name of another live node",
		Scenario: "renames.yaml",
		Patches: []overlay.Patch{{
			Name: "taken-name",
			Why:  "a lookup of one node finds the other",
			File: "tribune/impl/fsm/catalog/register.go",
			Old:  "	if holder == nil {\n		return nil\n	}\n	alive",
			New:  "	if holder == nil || holder.ID != \"\" {\n		return nil\n	}\n	alive",
		}},
	}
}

func txnHalfway() Mutant {
	return Mutant{
		Name:     "txn-halfway",
		Area:     "state store",
		Bug:      "a failed transaction keeps the effects of its successful operations",
		Scenario: "transactions.yaml",
		Patches: []overlay.Patch{{
			Name: "txn-halfway",
			Why:  "in the bank workload, money leaves one account and never reaches the other",
			File: "tribune/impl/fsm/txn.go",
			Old:  "		f.delayChanges = nil\n		return resp\n",
			New:  "		f.commit(tx)\n		return resp\n",
		}},
	}
}

func clockInTheStateMachine() Mutant {
	return Mutant{
		Name:     "clock-in-the-state-machine",
		Area:     "state store",
		Bug:      "a command writes its local apply time into the replicated state",
		Scenario: "partition.yaml",
		Patches: []overlay.Patch{{
			Name: "clock-in-the-state-machine",
			Why:  "servers with the same commands have different states",
			File: "tribune/impl/fsm/kv.go",
			Old:  "	ok, err := kv.Apply(tx, index, r)\n",
			New:  "	r.Entry.Flags = uint64(time.Now().UnixNano())\n	ok, err := kv.Apply(tx, index, r)\n",
		}, {
			Name: "clock-in-the-state-machine-import",
			Why:  "the patch needs an import for the clock",
			File: "tribune/impl/fsm/kv.go",
			Old:  "	\"fmt\"\n",
			New:  "	\"fmt\"\n	\"time\"\n",
		}},
	}
}

func restoreLosesIndex() Mutant {
	return Mutant{
		Name:     "restore-loses-index",
		Area:     "snapshots",
		Bug:      "restoring a snapshot changes the indexes of nodes",
		Origin:   "hashicorp/consul#8474",
		Scenario: "renames.yaml",
		Patches: []overlay.Patch{{
			Name: "restore-loses-index",
			Why:  "servers that restored a snapshot differ from the others",
			File: "tribune/impl/fsm/catalog/persist.go",
			Old:  "	for i := range d.Nodes {\n",
			New:  "	for i := range d.Nodes {\n		d.Nodes[i].CreateIndex = d.Nodes[i].ModifyIndex\n",
		}},
	}
}

// snapshotAheadOfItsIndex writes the state at the time of writing instead of the captured one.
func snapshotAheadOfItsIndex() Mutant {
	return Mutant{
		Name:     "snapshot-ahead-of-its-index",
		Area:     "snapshots",
		Bug:      "a snapshot contains commands after its index, which are applied again after a restart",
		Origin:   "etcd-io/etcd#13967",
		Scenario: "locks-and-snapshots.yaml",
		MaxSeeds: 10,
		Escapes: "few commands are applied twice, and that rarely changes the state. It does, for example, if a failed " +
			"lock attempt is followed by the release that lets it succeed the second time",
		Patches: []overlay.Patch{{
			Name: "snapshot-ahead-of-its-index",
			Why:  "the restarted server's state differs from the other servers' state",
			File: "tribune/impl/fsm/snapshot.go",
			Old:  "	tx     *store.Txn\n",
			New:  "	tx     *store.Txn\n	now    *store.Store\n",
		}, {
			Name: "snapshot-ahead-of-its-index-persist",
			Why:  "the snapshot gets the state at the time of writing",
			File: "tribune/impl/fsm/snapshot.go",
			Old:  "dump(sink, s.tx, s.handle)",
			New:  "dump(sink, s.now.Read(), s.handle)",
		}, {
			Name: "snapshot-ahead-of-its-index-capture",
			Why:  "the snapshot needs access to the present state",
			File: "tribune/impl/fsm/fsm.go",
			Old:  "	return &snapshot{tx: f.store.Read(), handle: f.handle}, nil\n",
			New:  "	return &snapshot{tx: f.store.Read(), now: f.store, handle: f.handle}, nil\n",
		}},
	}
}

func exportLosesIndexes() Mutant {
	return Mutant{
		Name:     "export-loses-indexes",
		Area:     "snapshots",
		Bug:      "snapshots lack the index of each node's last change, and so do the digests by which servers are compared",
		Scenario: "small-sizes.yaml",
		Patches: []overlay.Patch{{
			Name: "export-loses-indexes",
			Why:  "after a restart, the index of a read of a node goes backwards",
			File: "tribune/impl/fsm/catalog/persist.go",
			Old:  "	for _, n := range d.Nodes {\n		names = append(names, indexName(nodes, n.Node))\n	}\n",
			New:  "",
		}},
	}
}
