package libraries

import (
	_ "embed"

	"tribune/sim/detrt/overlay"
)

//go:embed memberlist.go.txt
var memberlistAdded string

const util = "github.com/hashicorp/memberlist/util.go"

// memberlist has the patches of hashicorp/memberlist.
var memberlist = []overlay.Patch{{
	Name: "memberlist",
	Why:  "the functions that the other patches of this library call",
	File: "github.com/hashicorp/memberlist/tribune.go",
	New:  memberlistAdded,
}, {
	Name: "memberlist-decode",
	Why:  "creating a msgpack decoder for each message takes longer than the decoding",
	File: util,
	Old: `	r := bytes.NewReader(buf)
	hd := codec.MsgpackHandle{}
	dec := codec.NewDecoder(r, &hd)
	return dec.Decode(out)
`,
	New: `	return newTimeCodec.Decode(buf, out)
`,
}, {
	Name: "memberlist-encode",
	Why:  "a new msgpack encoder for each message takes longer than the encoding",
	File: util,
	Old: `	buf := bytes.NewBuffer(nil)
	buf.WriteByte(uint8(msgType))
	hd := codec.MsgpackHandle{}
	hd.TimeNotBuiltin = !msgpackUseNewTimeFormat

	enc := codec.NewEncoder(buf, &hd)
	err := enc.Encode(in)
	return buf, err
`,
	New: `	coder := oldTimeCodec
	if msgpackUseNewTimeFormat {
		coder = newTimeCodec
	}
	data, err := coder.Encode(in)
	buf := bytes.NewBuffer(make([]byte, 0, 1+len(data)))
	buf.WriteByte(uint8(msgType))
	buf.Write(data)
	return buf, err
`,
}, {
	Name: "memberlist-import",
	Why:  "the import is unused without the code that the other patches replace",
	File: util,
	Old: `	"github.com/hashicorp/go-msgpack/v2/codec"
`,
	New: "",
}, {
	Name: "memberlist-alive",
	Why:  "each agent would decode the same alive messages about all others, and their retransmissions",
	File: "github.com/hashicorp/memberlist/net.go",
	Old:  "	if err := decode(buf, &live); err != nil {\n",
	New:  "	if err := decodeAlive(buf, &live); err != nil {\n",
}, {
	Name: "memberlist-duplicate",
	Why:  "nearly all alive messages are duplicates",
	File: "github.com/hashicorp/memberlist/state.go",
	Old:  "	if len(a.Vsn) >= 3 {\n",
	New:  "	if ok && a.Node != m.config.Name && state.isDuplicate(a) {\n		return\n	}\n	if len(a.Vsn) >= 3 {\n",
}, {
	Name: "memberlist-share",
	Why:  "each agent would keep its own copy of the data of all others",
	File: "github.com/hashicorp/memberlist/state.go",
	Old:  "	var updatesNode bool\n",
	New:  "	a.share()\n	var updatesNode bool\n",
}, {
	Name: "memberlist-post",
	Why:  "the first joins of a large pool would fill all packets for minutes; see Board",
	File: "github.com/hashicorp/memberlist/state.go",
	Old:  "		m.encodeBroadcastNotify(a.Node, aliveMsg, a, notify)\n",
	New:  "		if !m.post(a) {\n			m.encodeBroadcastNotify(a.Node, aliveMsg, a, notify)\n		}\n",
}, {
	Name: "memberlist-read",
	Why:  "see memberlist-post",
	File: "github.com/hashicorp/memberlist/state.go",
	Old:  "func (m *Memberlist) gossip() {\n",
	New:  "func (m *Memberlist) gossip() {\n	m.readBoard()\n",
}, {
	Name: "memberlist-compound",
	Why:  "the buffer would grow several times, and binary.Write would allocate for each length",
	File: util,
	Old: `	buf := bytes.NewBuffer(nil)

	// Write out the type
	buf.WriteByte(uint8(compoundMsg))
`,
	New: `	size := 2
	for _, m := range msgs {
		size += 2 + len(m)
	}
	buf := bytes.NewBuffer(make([]byte, 0, size))

	// Write out the type
	buf.WriteByte(uint8(compoundMsg))
`,
}, {
	Name: "memberlist-compound-length",
	Why:  "see memberlist-compound",
	File: util,
	Old:  "		_ = binary.Write(buf, binary.BigEndian, uint16(len(m)))\n",
	New:  "		buf.Write(binary.BigEndian.AppendUint16(buf.AvailableBuffer(), uint16(len(m))))\n",
}, {
	Name: "memberlist-compound-parts",
	Why:  "the slice of the messages in a compound message would grow several times",
	File: util,
	Old:  "	// Split each message\n",
	New:  "	parts = slices.Grow(parts, numParts)\n",
}, {
	Name:  "memberlist-handoff",
	Why:   "a linked list would allocate two objects for each queued message",
	File:  "github.com/hashicorp/memberlist/memberlist.go",
	Old:   "*list.List",
	New:   "*handoffs",
	Times: 2,
}, {
	Name:  "memberlist-handoff-new",
	Why:   "see memberlist-handoff",
	File:  "github.com/hashicorp/memberlist/memberlist.go",
	Old:   "list.New()",
	New:   "new(handoffs)",
	Times: 2,
}, {
	Name: "memberlist-handoff-import",
	Why:  "see memberlist-handoff",
	File: "github.com/hashicorp/memberlist/memberlist.go",
	Old:  "	\"container/list\"\n",
	New:  "",
}, {
	Name:  "memberlist-handoff-value",
	Why:   "see memberlist-handoff",
	File:  "github.com/hashicorp/memberlist/net.go",
	Old:   "el.Value.(msgHandoff)",
	New:   "el.Value",
	Times: 2,
}, {
	Name: "memberlist-queue",
	Why:  "a B-tree lookup would dereference many messages, with cache misses; see Queue",
	File: "github.com/hashicorp/memberlist/queue.go",
	Old:  "	tq    *btree.BTree // stores *limitedBroadcast as btree.Item\n",
	New:  "	tq    *sortedQueue\n",
}, {
	Name: "memberlist-queue-new",
	Why:  "see memberlist-queue",
	File: "github.com/hashicorp/memberlist/queue.go",
	Old:  "btree.New(32)",
	New:  "new(sortedQueue)",
}, {
	Name: "memberlist-queue-put",
	Why:  "see memberlist-queue",
	File: "github.com/hashicorp/memberlist/queue.go",
	Old:  "_ = q.tq.ReplaceOrInsert(cur)",
	New:  "q.tq.Put(cur.rank(), cur)",
}, {
	Name: "memberlist-queue-delete",
	Why:  "see memberlist-queue",
	File: "github.com/hashicorp/memberlist/queue.go",
	Old:  "_ = q.tq.Delete(cur)",
	New:  "q.tq.Delete(cur.rank())",
}, {
	Name: "memberlist-queue-take",
	Why:  "each message of a packet would take up to three B-tree operations and two map updates",
	File: "github.com/hashicorp/memberlist/queue.go",
	Old:  "q.RetransmitMult, q.NumNodes())\n",
	New:  "q.RetransmitMult, q.NumNodes())\n	return q.take(overhead, limit, transmitLimit)\n",
}}
