package client

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"tribune/impl/api/clusterid"
	"tribune/impl/base/system"
)

// affiliation is what a client agent remembers about its cluster, in serf/cluster.json, so that a restart changes none of
// its decisions. Earlier releases wrote only the first two fields, and 0.4.0 some others.
type affiliation struct {
	Cluster    clusterid.ID
	Datacenter string

	// Era is the number of recoveries in Cluster's past.
	Era uint64 `json:",omitempty"`
	// RetryJoinSum is the checksum of the retry_join with which the agent has come to Cluster. The setting may hold secrets.
	RetryJoinSum uint32 `json:",omitempty"`
	// JoinAddresses are those of an operator's joins.
	JoinAddresses []string `json:",omitempty"`
	// ServerAddresses are the gossip addresses of Cluster's servers.
	ServerAddresses []string `json:",omitempty"`
	// Awaited are the clusters that the agent has left only because they were down, the earliest first.
	Awaited []clusterid.ID `json:",omitempty"`
	// Branches are related to Cluster, but do not succeed it: they came before it, or have run beside it.
	Branches []clusterid.ID `json:",omitempty"`
}

// maxRemembered bounds each list that grows with what the agent meets.
const maxRemembered = 8

// remember returns the list with items at its end, and without its oldest entries if it is too long.
func remember[T comparable](list []T, items ...T) []T {
	for _, item := range items {
		if !slices.Contains(list, item) {
			list = append(list, item)
		}
	}
	return list[max(0, len(list)-maxRemembered):]
}

func (c Config) affiliationFile() string { return filepath.Join(c.DataDir, "serf", "cluster.json") }

func (c Config) peersFile() string { return filepath.Join(c.DataDir, "serf", "lan-peers.json") }

// retryJoinSum returns a checksum of the entries of retry_join in any order. It is never 0.
func (c Config) retryJoinSum() uint32 {
	entries := slices.Sorted(slices.Values(c.RetryJoin))
	return crc32.ChecksumIEEE([]byte(strings.Join(entries, "\n"))) | 1
}

// loadAffiliation returns the affiliation with which an agent starts. After an error it has no cluster.
func loadAffiliation(c Config) (affiliation, error) {
	none := affiliation{Datacenter: c.Datacenter, RetryJoinSum: c.retryJoinSum()}
	b, err := os.ReadFile(c.affiliationFile())
	if errors.Is(err, fs.ErrNotExist) {
		// A new machine may have the address of a member that some cluster still looks for. An agent with a list of
		// peers is not new: it ran a release without cluster IDs, or has been made to forget its cluster.
		if _, err := os.Stat(c.peersFile()); err != nil && len(c.RetryJoin) > 0 {
			none.Cluster = clusterid.Undecided
		}
		return none, nil
	}
	if err != nil {
		return none, err
	}
	var a affiliation
	if err := json.Unmarshal(b, &a); err != nil {
		return none, fmt.Errorf("%s is corrupt: %w", c.affiliationFile(), err)
	}
	if a.Datacenter != c.Datacenter {
		return none, nil
	}
	a.RetryJoinSum = cmp.Or(a.RetryJoinSum, c.retryJoinSum()) // an upgrade is no change of the setting
	if a.RetryJoinSum != c.retryJoinSum() {                   // the new setting replaces all that would lead elsewhere
		a.JoinAddresses = nil
		a.ServerAddresses = nil
		a.Awaited = nil
	}
	return a, nil
}

// save writes the affiliation to the disk if it has changed. After a failure, watchCluster calls it again. The caller
// holds k.cluster.choosing.
func (k *Client) save() {
	s := &k.cluster
	b, err := json.Marshal(s.affiliation)
	if s.Cluster == clusterid.Undecided || bytes.Equal(b, s.saved) {
		return
	}
	if err == nil {
		err = system.ReplaceFile(k.config.affiliationFile(), b)
	}
	if err != nil {
		s.saveWarnings.Do(func() { k.log.Warn("could not save the ID of the cluster, retrying", "error", err) })
		return
	}
	s.saved = b
}
