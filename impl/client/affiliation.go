package client

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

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

// saveCluster records the agent's cluster for its next start. The caller holds k.cluster.choosing.
func (k *Client) saveCluster(id clusterid.ID) error {
	b, err := json.Marshal(affiliation{Cluster: id, Datacenter: k.config.Datacenter})
	if err != nil {
		return err
	}
	return system.ReplaceFile(k.config.affiliationFile(), b)
}

const saveRetryInterval = 5 * time.Second

// retrySaves repeats each failed saveCluster until it succeeds or the client closes. The agent would otherwise restart
// in its former cluster, or in none.
func (k *Client) retrySaves() {
	var retry <-chan time.Time
	for {
		select {
		case <-k.ctx.Done():
			return
		case <-k.cluster.unsaved:
			retry = time.After(saveRetryInterval)
		case <-retry:
			k.cluster.choosing.Lock()
			err := k.saveCluster(k.pool.Cluster())
			k.cluster.choosing.Unlock()
			if err != nil {
				signal(k.cluster.unsaved)
			}
		}
	}
}
