package agent

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// rejectConsulData returns an error if a server's data directory holds raft files written by Consul, which
// Tribune cannot read. It changes nothing. If the directory also has a Tribune log, Consul's is ignored.
func rejectConsulData(dir string, server bool) error {
	if !server {
		return nil
	}
	native, err := existingFiles(dir, "raft/wal/meta.json")
	if err != nil || native != nil {
		return err
	}
	found, err := existingFiles(dir, "raft/raft.db", "raft/wal/wal-meta.db", "raft/peers.info")
	if err != nil || found == nil {
		return err
	}
	return fmt.Errorf("data_dir: %s holds the data of a Consul server (%s), which this server cannot read: it "+
		"would start an empty cluster. Nothing was changed. "+
		"Use another data_dir and migrate the data as described in docs/agent/from-consul.md",
		dir, strings.Join(found, ", "))
}

// dirHistory says which agents have used a data directory.
type dirHistory struct {
	replacesConsul bool // a Consul agent has, and no Tribune agent has joined a cluster with it yet
	isNew          bool // it has no trace of a Tribune agent, though it may have files that were copied from Consul
}

func readDirHistory(dir string) dirHistory {
	const consul, client, server = "serf/local.snapshot", "serf/lan-peers.json", "raft/wal/meta.json"
	found, _ := existingFiles(dir, consul, client, server) // an unreadable directory fails the start elsewhere
	return dirHistory{
		replacesConsul: slices.Contains(found, consul) && !slices.Contains(found, client),
		isNew:          !slices.Contains(found, client) && !slices.Contains(found, server),
	}
}

// existingFiles returns the given files that exist in a directory.
func existingFiles(dir string, names ...string) ([]string, error) {
	var found []string
	for _, name := range names {
		_, err := os.Stat(filepath.Join(dir, name))
		if err == nil {
			found = append(found, name)
		} else if !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("data_dir: %w", err)
		}
	}
	return found, nil
}
