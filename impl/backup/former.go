package backup

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"tribune/impl/api/clusterid"
	"tribune/impl/base/system"
)

// A server that has lost its disk may start a new cluster by itself, and snapshots of that empty state would replace all
// backups. So a hidden file, the record, names the cluster of the snapshots beside it. When the cluster changes, the last
// snapshot of the former one gets a second name, which is never removed.

// formerSuffix replaces ".snap" in that name.
const formerSuffix = ".former.snap"

func (s *Schedule) recordFile() string { return filepath.Join(s.config.Dir, "."+s.prefix()+"cluster") }

// keepFormerCluster keeps the last snapshot of the former cluster if the cluster has changed, and then updates the record.
func (s *Schedule) keepFormerCluster() error {
	text, _ := os.ReadFile(s.recordFile()) // empty if it is missing, or belongs to another user
	recorded := clusterid.Parse(strings.TrimSpace(string(text)))
	current := s.config.Cluster()
	if !current.Known() || current == recorded {
		return nil
	}
	earlier, err := s.listEarlier()
	if err != nil {
		return err
	}
	if len(earlier) > 0 {
		newest := earlier[len(earlier)-1]
		// Without a record, only its age tells that a snapshot is of another cluster.
		isFormer := recorded.Known() || newest.Before(current.Created())
		if isFormer {
			if err := s.keepForever(s.file(newest)); err != nil {
				return err
			}
		}
	}
	return system.ReplaceFile(s.recordFile(), []byte(current.String()+"\n"))
}

// listEarlier returns the timestamps of the snapshots from before those that Run has saved, oldest first. So a record that
// cannot be updated does not make each new snapshot look like the last of a former cluster.
func (s *Schedule) listEarlier() ([]time.Time, error) {
	saved, err := s.list("")
	if s.firstSaved.IsZero() {
		return saved, err
	}
	return slices.DeleteFunc(saved, func(t time.Time) bool { return !t.Before(s.firstSaved) }), err
}

// keepForever gives a snapshot its second name. The first stays if possible, since a script may be about to restore the file.
func (s *Schedule) keepForever(file string) error {
	kept := strings.TrimSuffix(file, ".snap") + formerSuffix
	err := os.Link(file, kept)
	if errors.Is(err, fs.ErrExist) { // an earlier attempt did not get to update the record
		return nil
	}
	if err != nil { // some volumes have no hard links, and Linux refuses one to another user's file
		if err := system.Rename(file, kept); err != nil {
			return err
		}
	}
	s.config.Logger.Warn("this server's cluster has changed; keeping the last snapshot of the former one until you delete it",
		"file", kept)
	return system.SyncDir(s.config.Dir) // before the record says that nothing is left to do
}
