package gossip

import (
	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/memberlist"

	"tribune/impl/api"
	"tribune/impl/base/pack"
)

// ParsePeers exports parsePeers to its fuzz test.
func ParsePeers(b []byte) ([]string, error) { return parsePeers(b) }

// DecodeList exports decodeList to its fuzz test.
func DecodeList(b []byte) ([]*memberlist.Node, error) { return decodeList(b) }

// DecodeUsualTags exports decodeUsualTags to its tests.
func DecodeUsualTags(b []byte) (map[string]string, bool) { return decodeUsualTags(string(b)) }

// NewAdmission returns the memberlist delegate that decides, with admit, which agents may be members.
func NewAdmission(admit func(api.Member) error) interface {
	memberlist.AliveDelegate
	memberlist.MergeDelegate
} {
	return &admission{moves: newMoves("", ""), codec: pack.New(&codec.MsgpackHandle{}), admit: admit}
}

// PruneAnyway sends the message that prunes a member, as an agent does that lists the member as failed.
func (p *Pool) PruneAnyway(name string) error { return p.serf.RemoveFailedNodePrune(name) }
