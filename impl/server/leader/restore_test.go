package leader_test

import (
	"testing"
	"testing/synctest"
	"time"

	"tribune/impl/fsm"
	"tribune/impl/fsm/restore"
)

func TestOnlyTheNextLeaderDiscardsAnUpload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t)
		for term, want := range []string{"a", ""} {
			_, end := lead(t, s, s.state.Store())
			if term == 0 {
				if err := s.Commit(t.Context(), fsm.RestoreType, restore.Command{Op: restore.OpAppend, ID: "a"}); err != nil {
					t.Error(err)
				}
			}
			time.Sleep(time.Minute)
			end()
			if got, err := restore.Read(s.state.Store().Read()); got.Upload.ID != want || err != nil {
				t.Errorf("upload after term %d = %q, %v; want %q", term+1, got.Upload.ID, err, want)
			}
		}
	})
}
