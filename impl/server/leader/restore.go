package leader

import (
	"context"
	"time"

	"tribune/impl/fsm"
	"tribune/impl/fsm/restore"
)

// restoreCleanup ends the grace period of a restore, and discards the chunks of a restore that an earlier
// leader did not finish. Like a session's TTL, the grace period restarts with each leader.
type restoreCleanup struct {
	*Duties
	graceID    string // the restore whose grace period is being measured
	graceStart time.Time
}

func (r *restoreCleanup) run(ctx context.Context) (done bool) {
	status := r.restoreStatus()
	if status.Last.ID != r.graceID {
		r.graceID, r.graceStart = status.Last.ID, time.Now()
	}
	var c restore.Command
	switch {
	case status.Upload.ID != "" && status.Upload.ID == r.orphanedUpload:
		r.Logger.Info("discarding a restore that an earlier leader did not finish")
		c = restore.Command{Op: restore.OpDiscard, ID: status.Upload.ID}
	case status.Last.Grace > 0 && time.Since(r.graceStart) >= status.Last.Grace:
		r.Logger.Info("the grace period for restored nodes and sessions has ended")
		c = restore.Command{Op: restore.OpEndGrace, ID: status.Last.ID}
	default:
		return true
	}
	err := r.commit(ctx, fsm.RestoreType, c)
	if err != nil && ctx.Err() == nil {
		r.Logger.Warn("could not clean up after a restore", "error", err)
	}
	return err == nil
}

// graceIndex returns the index of the last restore while its grace period lasts, else 0. Meanwhile the leader waits
// for the nodes created before that index to join, and ignores the TTLs of the sessions created before it.
func (d *Duties) graceIndex() uint64 { return graceIndexOf(d.restoreStatus().Last) }

func graceIndexOf(last restore.Record) uint64 {
	if last.Grace > 0 {
		return last.Index
	}
	return 0
}

func (d *Duties) restoreStatus() restore.Status {
	status, err := restore.Read(d.State.Read())
	if err != nil {
		d.Logger.Error("could not read the status of restores", "error", err)
	}
	return status
}
