// Package feature names the additions to the raft log that servers of earlier releases cannot apply.
//
// A server announces its features in gossip, and the leader commits a command only if all servers have the feature
// that the command needs.
package feature

// A Feature is an ability of the state machine. Features are ordered: a release that has one has all lower ones.
// The numbers are part of the format of snapshots.
type Feature uint8

// The features.
const (
	None    Feature = 0 // what every release can apply
	Restore Feature = 1
	ACL     Feature = 2

	Newest = ACL
)

// info returns the gossip tag of a feature, and its description in messages.
func (f Feature) info() (tag, description string) {
	switch f {
	case Restore:
		return "ft_restore", "snapshots"
	case ACL:
		return "ft_acl", "ACLs"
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
