// Package feature names the additions to the raft log that servers of earlier releases cannot apply.
//
// A server announces its features in gossip, and the leader commits a command only if all servers have the feature
// that the command needs. A feature that changes what existing commands do is enabled by a command of its own. So the
// entries before that one replay as they always did, and a server of an earlier release stops there instead of
// applying the later ones differently.
package feature

import "tribune/impl/store"

// A Feature is an ability of the state machine. Features are ordered: a release that has one has all lower ones.
// The numbers are part of the format of snapshots.
type Feature uint8

// The features.
const (
	None    Feature = 0 // what every release can apply
	Restore Feature = 1
	ACL     Feature = 2
	// WriteRules are the rules of release 0.2.0 for existing commands. Code that follows them asks Enabled first.
	WriteRules Feature = 3
	// Login came with the same release, so it shares that number, and the command that enables it.
	Login = WriteRules
	// ACLIndexes, of release 0.3.0, gives each list of ACL objects an index of its own.
	ACLIndexes Feature = 4
	// ClusterID, of release 0.4.0, gives the cluster an identity.
	ClusterID Feature = 5

	Newest = ClusterID
)

// info returns the gossip tag of a feature, and its description in messages.
func (f Feature) info() (tag, description string) {
	switch f {
	case Restore:
		return "ft_restore", "snapshots"
	case ACL:
		return "ft_acl", "ACLs"
	case WriteRules:
		return "ft_rules", "the write rules of release 0.2.0"
	case ACLIndexes:
		return "ft_aclidx", "the ACL indexes of release 0.3.0"
	case ClusterID:
		return "ft_cid", "the cluster ID of release 0.4.0"
	}
	return "", "unknown features"
}

// String describes the feature.
func (f Feature) String() string {
	_, description := f.info()
	return description
}

// Announce adds this release's features to a server's gossip tags.
func Announce(tags map[string]string) {
	for f := None + 1; f <= Newest; f++ {
		tag, _ := f.info()
		tags[tag] = "1"
	}
}

// AnnouncedIn reports whether the server with the given gossip tags has the feature.
func (f Feature) AnnouncedIn(tags map[string]string) bool {
	tag, _ := f.info()
	return f == None || tags[tag] == "1"
}

// indexName is the name under which the store's table of indexes holds the newest enabled feature. Like an index,
// it only rises.
const indexName = "feature"

// Enable records in the replicated state that a feature, and every lower one, is enabled.
func Enable(tx *store.Txn, f Feature) error { return tx.SetIndex(indexName, uint64(f)) }

// Read returns the newest enabled feature.
func Read(tx *store.Txn) (Feature, error) {
	n, err := tx.Index(indexName)
	return Feature(n), err
}

// Enabled reports whether the feature is enabled in the state of tx.
func (f Feature) Enabled(tx *store.Txn) bool {
	newest, _ := Read(tx) // every store has the table of indexes
	return f <= newest
}
