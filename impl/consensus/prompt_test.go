package consensus

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestOnlyBusyLeaderDelaysNotices(t *testing.T) {
	const term = 2
	for name, c := range map[string]struct {
		entries, term uint64
		pause, want   time.Duration
	}{
		"rare writes":               {100, term, 10 * time.Millisecond, noticeDelay},
		"a short burst":             {10, term, 0, noticeDelay},
		"frequent writes":           {100, term, time.Millisecond, busyNoticeDelay},
		"entries of another leader": {100, term - 1, time.Millisecond, noticeDelay},
	} {
		synctest.Test(t, func(t *testing.T) {
			log := &logCache{LogStore: raft.NewInmemStore(), maxBytes: 1 << 20}
			for i := range c.entries {
				time.Sleep(c.pause)
				if err := log.StoreLog(&raft.Log{Index: i + 1, Term: c.term, AppendedAt: time.Now()}); err != nil {
					t.Fatal(err)
				}
			}
			n := notice{request: raft.AppendEntriesRequest{Term: term, LeaderCommitIndex: c.entries}}
			if got := n.delay(log); got != c.want {
				t.Errorf("delay() after %s = %v, want %v", name, got, c.want)
			}
		})
	}
}
