package cluster

import (
	"reflect"
	"slices"
	"strings"

	"tribune/impl/fsm"
	"tribune/impl/fsm/catalog"
	"tribune/linearizability/raftsafety"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/verdict"
	"tribune/sim/exercise"
)

// Until a command enables newer write rules, all servers must follow those of release 0.1.0. These confuse rare pairs of
// service names, and then leave the index of a service behind, which no snapshot holds (docs/reference/snapshots.md, "Formats").

// indexTable is the store's table of named indexes.
const indexTable = "index"

// indexName returns the name in a row of indexTable, whose type the store does not export.
func indexName(row any) string { return reflect.ValueOf(row).Elem().FieldByName("Table").String() }

// legacyLeftovers returns the names of the indexes that the rules of release 0.1.0 have left behind in a log.
func legacyLeftovers(entries []raftsafety.Entry) ([]string, error) {
	enablesRules := func(e raftsafety.Entry) bool {
		return e.Command && len(e.Data) > 0 && fsm.Type(e.Data[0]) == fsm.WriteRulesType
	}
	if i := slices.IndexFunc(entries, enablesRules); i >= 0 {
		entries = entries[:i]
	}
	f, err := Replay(entries, nil)
	if err != nil {
		return nil, err
	}
	return orphanedIndexes(f)
}

// orphanedIndexes returns the names of the indexes of services without an instance.
func orphanedIndexes(f *fsm.FSM) (names []string, err error) {
	tx := f.Store().Read()
	dump, err := catalog.Export(tx)
	if err != nil {
		return nil, err
	}
	rows, err := rowsOf(tx, indexTable)
	if err != nil {
		return nil, err
	}
	inUse := dump.IndexNames()
	for _, row := range rows {
		if name := indexName(row); strings.HasPrefix(name, "services.") && !slices.Contains(inUse, name) {
			names = append(names, name)
		}
	}
	return names, nil
}

// reportLeftovers adds a note for each leftover that the final state still has.
func (m *Monitor) reportLeftovers(r *verdict.Result) {
	if len(m.leftovers) == 0 {
		return
	}
	orphans, _ := orphanedIndexes(m.replica) // checkRaftSnapshot reports a state that cannot be read
	for _, name := range orphans {
		if slices.Contains(m.leftovers, name) {
			r.Exercised.Add(exercise.Note, true, "%q leaves out the row %q of the table %s, which no snapshot holds: "+
				"a known fault of the rules of release 0.1.0 has left it behind", invariant.RestorableState.Name, name, indexTable)
		}
	}
}
