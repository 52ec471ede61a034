package libraries

import "tribune/sim/detrt/overlay"

// serf has the patches of hashicorp/serf.
var serf = []overlay.Patch{{
	Name: "serf",
	Why:  "the functions that the other patches of this library call",
	File: "github.com/hashicorp/serf/serf/tribune.go",
	New: `package serf

import (
	"bytes"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"tribune/impl/base/pack"
	"tribune/sim/launch/libraries"
)

var (
	msgpackCodec = pack.New(&codec.MsgpackHandle{})

	memberTags = libraries.NewShared(func(data []byte) (tags map[string]string, err error) {
		tags = map[string]string{}
		err = msgpackCodec.Decode(data, &tags)
		return tags, err
	})
	joinMessages = libraries.NewShared(func(data []byte) (join messageJoin, err error) {
		err = msgpackCodec.Decode(data, &join)
		return join, err
	})
)

func decodeJoin(data []byte, join *messageJoin) (err error) {
	*join, err = joinMessages.Value(data)
	return err
}

// post reports whether the world's board takes a join message that this member would pass on.
func (s *Serf) post(join *messageJoin, message []byte) bool {
	news := libraries.News{Kind: libraries.Join, Subject: join.Node, Version: uint64(join.LTime)}
	return libraries.WorldBoard().Post(s.config.NodeName, news, func() []byte { return bytes.Clone(message) })
}
`,
}, {
	Name: "serf-post",
	Why:  "the first joins of a large pool would fill all packets for minutes; see Board",
	File: "github.com/hashicorp/serf/serf/delegate.go",
	Old:  "d.serf.handleNodeJoinIntent(&join)\n\n",
	New:  "d.serf.handleNodeJoinIntent(&join) && !d.serf.post(&join, buf)\n\n",
}, {
	Name: "serf-decode",
	Why:  "creating a msgpack decoder for each message takes longer than the decoding",
	File: "github.com/hashicorp/serf/serf/messages.go",
	Old: `	handle := codec.MsgpackHandle{}
	return codec.NewDecoder(bytes.NewReader(buf), &handle).Decode(out)
`,
	New: `	return msgpackCodec.Decode(buf, out)
`,
}, {
	Name: "serf-join",
	Why:  "each agent would decode the same join messages of all others, and their retransmissions",
	File: "github.com/hashicorp/serf/serf/delegate.go",
	Old:  "		if err := decodeMessage(buf[1:], &join); err != nil {\n",
	New:  "		if err := decodeJoin(buf[1:], &join); err != nil {\n",
}, {
	Name: "serf-tags",
	Why:  "each agent would decode the tags of all others, and keep its own copy",
	File: "github.com/hashicorp/serf/serf/serf.go",
	Old: `	// Decode the tags
	r := bytes.NewReader(buf[1:])
`,
	New: `	if shared, err := memberTags.Value(buf[1:]); err == nil {
		return shared
	}

	// Decode the tags
	r := bytes.NewReader(buf[1:])
`,
}}
