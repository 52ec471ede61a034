package authority_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"tribune/impl/api"
	"tribune/impl/fsm/authority"
	"tribune/impl/store"
)

func newStore(t *testing.T) *store.Store {
	t.Helper()
	s, err := store.New(authority.Tables()...)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func install(t *testing.T, s *store.Store, index, after uint64, cert string) {
	t.Helper()
	tx := s.Write()
	if err := authority.Install(tx, index, api.CAInstallRequest{Root: api.CAKey{Cert: cert}, After: after}); err != nil {
		t.Fatal(err)
	}
	tx.Commit()
}

func read(t *testing.T, s *store.Store) ([]api.CAKey, uint64) {
	t.Helper()
	all, index, err := authority.Read(s.Read(), nil)
	if err != nil {
		t.Fatal(err)
	}
	return all, index
}

func TestLastInstalledRootIsActive(t *testing.T) {
	s := newStore(t)
	if all, _ := read(t, s); authority.Active(all).Cert != "" {
		t.Errorf("Read() of an empty table = %v, want no active root", all)
	}
	install(t, s, 300, 0, "a")
	install(t, s, 301, 0, "too late") // based on a state without the root a, so it is ignored
	if all, index := read(t, s); len(all) != 1 || authority.Active(all).Cert != "a" || index != 300 {
		t.Errorf("Read() after the first root = %v at index %d, want only a at 300", all, index)
	}
	install(t, s, 70000, 300, "b")
	if all, index := read(t, s); len(all) != 2 || authority.Active(all).Cert != "b" || index != 70000 {
		t.Errorf("Read() after the second root = %v at index %d, want 2 roots, the last one b, at 70000", all, index)
	}
}

func TestExportAndImport(t *testing.T) {
	s, restored := newStore(t), newStore(t)
	install(t, s, 7, 0, "a")
	install(t, s, 9, 7, "b")
	d, err := authority.Export(s.Read())
	if err != nil {
		t.Fatal(err)
	}
	if err := restored.Restore(func(tx *store.Txn) error { return authority.Import(tx, d) }); err != nil {
		t.Fatal(err)
	}
	want, wantIndex := read(t, s)
	got, index := read(t, restored)
	if diff := cmp.Diff(want, got); diff != "" || index != wantIndex {
		t.Errorf("Read() after Import() = index %d, want %d; roots (-want +got):\n%s", index, wantIndex, diff)
	}
}
