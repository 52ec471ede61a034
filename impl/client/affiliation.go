package client

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"tribune/impl/internal/clusterid"
	"tribune/impl/system"
)

// affiliation is what a client agent remembers about its cluster, in serf/cluster.json.
type affiliation struct {
	Cluster  clusterid.ID
	Previous clusterid.ID // the cluster that Cluster replaced
	Servers  []string     // addresses of the server ports
	Contact  time.Time    // a time at which the cluster still ran

	// The agent's settings, and whether it left the cluster when it stopped.
	Datacenter string
	RetryJoin  []string // digests, since an entry may hold credentials
	Left       bool
}

func affiliationFile(c Config) string { return filepath.Join(c.DataDir, "serf", "cluster.json") }

// loadAffiliation returns the affiliation of a starting agent. That names no cluster after an error, or if the operator
// has moved the agent: to another datacenter or, after it left, to altogether other entries in retry_join.
func loadAffiliation(c Config) (affiliation, error) {
	fresh := affiliation{Datacenter: c.Datacenter}
	for _, entry := range c.RetryJoin {
		fresh.RetryJoin = append(fresh.RetryJoin, fmt.Sprintf("%.8x", sha256.Sum256([]byte(entry))))
	}
	b, err := os.ReadFile(affiliationFile(c))
	if errors.Is(err, fs.ErrNotExist) {
		return fresh, nil
	}
	if err != nil {
		return fresh, err
	}
	var a affiliation
	if err := json.Unmarshal(b, &a); err != nil {
		return fresh, fmt.Errorf("%s is corrupt: %w", affiliationFile(c), err)
	}
	sharesEntry := slices.ContainsFunc(a.RetryJoin, func(entry string) bool { return slices.Contains(fresh.RetryJoin, entry) })
	rejoins := sharesEntry || c.Gossip.Rejoin && len(c.RetryJoin) == 0
	if a.Datacenter != c.Datacenter || a.Left && !rejoins {
		return fresh, nil
	}
	a.RetryJoin = fresh.RetryJoin
	a.Left = false
	return a, nil
}

func (a affiliation) save(c Config) error {
	b, err := json.Marshal(a)
	if err != nil {
		return err
	}
	return system.ReplaceFile(affiliationFile(c), b)
}

// mayBeReplacedBy reports whether another cluster may take the place of a.Cluster, if that is down. One that ran beside it
// is unrelated. The previous one may return, for example after its servers were started once without their volumes.
func (a affiliation) mayBeReplacedBy(other clusterid.ID) bool {
	return other != a.Cluster && (other == a.Previous || other.Created().After(a.Contact))
}
