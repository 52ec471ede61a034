package client

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"tribune/impl/internal/clusterid"
	"tribune/impl/system"
)

// affiliation is what a client agent remembers about its cluster, in serf/cluster.json. It only decides ties, and keeps
// strangers out while retry_join leads nowhere. Release 0.4.0 wrote further fields.
type affiliation struct {
	Cluster    clusterid.ID
	Datacenter string
}

func (c Config) affiliationFile() string { return filepath.Join(c.DataDir, "serf", "cluster.json") }

func (c Config) peersFile() string { return filepath.Join(c.DataDir, "serf", "lan-peers.json") }

// startingCluster returns the cluster with which an agent starts. After an error that is clusterid.None.
func startingCluster(c Config) (clusterid.ID, error) {
	b, err := os.ReadFile(c.affiliationFile())
	if errors.Is(err, fs.ErrNotExist) {
		// A new machine may have the address of a member that some cluster still looks for. An agent with a list of
		// peers is not new: it ran a release without cluster IDs, or has been made to forget its cluster.
		if _, err := os.Stat(c.peersFile()); err != nil && len(c.RetryJoin) > 0 {
			return clusterid.Undecided, nil
		}
		return clusterid.None, nil
	}
	if err != nil {
		return clusterid.None, err
	}
	var a affiliation
	if err := json.Unmarshal(b, &a); err != nil {
		return clusterid.None, fmt.Errorf("%s is corrupt: %w", c.affiliationFile(), err)
	}
	if a.Datacenter != c.Datacenter {
		return clusterid.None, nil
	}
	return a.Cluster, nil
}

// saveCluster records the agent's cluster for its next start.
func (k *Client) saveCluster(id clusterid.ID) {
	b, err := json.Marshal(affiliation{Cluster: id, Datacenter: k.config.Datacenter})
	if err == nil {
		err = system.ReplaceFile(k.config.affiliationFile(), b)
	}
	if err != nil {
		k.log.Warn("could not save the ID of the cluster", "error", err)
	}
}
