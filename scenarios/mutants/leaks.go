package mutants

import "tribune/sim/detrt/overlay"

func leakedWatch() Mutant {
	return Mutant{
		Name:     "leaked-watch",
		Area:     "blocking queries",
		Bug:      "a blocking query keeps its watch after it times out or its client disconnects",
		Scenario: "watches.yaml",
		Patches: []overlay.Patch{{
			Name: "leaked-watch",
			Why:  "the watch leaks if the watched data never changes again",
			File: "tribune/impl/server/read.go",
			Old:  "		if s.awaitChange(waitCtx, c, ws) != nil {\n",
			New: `		waitResult, waitErr := make(chan error, 1), error(nil)
		go func() { waitResult <- s.fsm.Store().Wait(context.Background(), ws) }()
		select {
		case waitErr = <-waitResult:
		case <-waitCtx.Done():
			waitErr = waitCtx.Err()
		}
		if waitErr != nil {
`,
		}},
	}
}

func oldVersionsKept() Mutant {
	return Mutant{
		Name:     "old-versions-kept",
		Area:     "state store",
		Bug:      "every version of the state stays in memory",
		Scenario: "partition.yaml",
		Patches: []overlay.Patch{{
			Name: "old-versions-kept",
			Why:  "memory grows with every write",
			File: "tribune/impl/store/store.go",
			Old:  "func (s *Store) Write() *Txn {\n",
			New:  "func (s *Store) Write() *Txn {\n	s.old = append(s.old, s.Read())\n",
		}, {
			Name: "old-versions-kept-field",
			Why:  "the patch needs a field for the versions",
			File: "tribune/impl/store/store.go",
			Old:  "	watched atomic.Int64\n",
			New:  "	watched atomic.Int64\n	old     []*Txn\n",
		}},
	}
}
