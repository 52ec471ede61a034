package snapshot

import (
	"bufio"
	"fmt"
	"io"
	"reflect"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"tribune/impl/backup/archive"
	"tribune/impl/base/pack"
	"tribune/impl/fsm"
	"tribune/impl/fsm/authority"
	"tribune/impl/fsm/kv"
	"tribune/impl/fsm/kvpack"
)

// Type is the type of a record. The non-negative numbers are Consul's.
type Type int

// The record types that this package refers to.
const (
	typeHeader     Type = -1 // the first value of the file, which has no type byte
	typeRegister   Type = 0
	typeKV         Type = 2
	typeSession    Type = 3
	typeTombstone  Type = 5
	typeCoordinate Type = 6
	typeQuery      Type = 7
	typeAutopilot  Type = 9
	typeIndex      Type = 16
	typeACLToken   Type = 17
	typeACLPolicy  Type = 19
	typeACLRole    Type = 23
	typeACLRule    Type = 25
	typeACLMethod  Type = 27
	typeChunking   Type = 29
	typeFederation Type = 30
	typeSystem     Type = 31
)

var typeNames = [...]string{
	typeRegister:   "Register",
	typeKV:         "KVS",
	typeSession:    "Session",
	4:              "ACL",
	typeTombstone:  "Tombstone",
	typeCoordinate: "CoordinateBatchUpdate",
	typeQuery:      "PreparedQuery",
	typeAutopilot:  "Autopilot",
	12:             "Intention",
	13:             "ConnectCA",
	14:             "ConnectCAProviderState",
	15:             "ConnectCAConfig",
	typeIndex:      "Index",
	typeACLToken:   "ACLToken",
	typeACLPolicy:  "ACLPolicy",
	22:             "ConfigEntry",
	typeACLRole:    "ACLRole",
	typeACLRule:    "ACLBindingRule",
	typeACLMethod:  "ACLAuthMethod",
	typeChunking:   "ChunkingState",
	typeFederation: "FederationState",
	typeSystem:     "SystemMetadata",
	32:             "ServiceVirtualIP",
	33:             "FreeVirtualIP",
	35:             "Peering",
	38:             "PeeringTrustBundle",
	40:             "PeeringSecret",
	42:             "Resource",
	65:             "Namespace",
	69:             "Partition",
}

// String returns the name of the type, or "Unknown(N)". The names listed for types 0 to 42 are Consul's.
func (t Type) String() string {
	switch {
	case t == typeHeader:
		return "StateHeader"
	case int(t) < len(typeNames) && typeNames[t] != "":
		return typeNames[t]
	}
	return fmt.Sprintf("Unknown(%d)", int(t))
}

// header is the first value of state.bin.
type header struct {
	LastIndex uint64
	Tribune   *extras // nil if Consul wrote the snapshot
}

// extrasFormat is the version of extras. Increment it if older releases would lose data by ignoring a new field.
const extrasFormat = 1

// extras holds the data that only Tribune reads.
type extras struct {
	Format    int
	Freed     []kv.Freed    // lock-delay records
	LockMarks []kv.LockMark // highest LockIndex of each key before a restore lowered it
	Authority authority.Dump
	ACLSeeds  []string // digests of the secrets of the initial tokens that were created
}

// tableIndex is the value of an Index record.
type tableIndex struct {
	Key   string
	Value uint64
}

// tableIndexes returns the fields of a state that have an Index record, keyed by Consul's table name.
func tableIndexes(s *fsm.State) map[string]*uint64 {
	return map[string]*uint64{
		"acl-token-bootstrap": &s.ACL.BootstrapIndex,
		"coordinates":         &s.Coordinates.Index,
		"kvs":                 &s.KV.Index,
		"prepared-queries":    &s.Queries.Index,
		"sessions":            &s.Sessions.Index,
		"tombstones":          &s.KV.Deletions,
	}
}

// newHandle returns the settings of Consul's encoding: the old msgpack specification, which has one
// type for text and bytes, and times in the form of time.Time.MarshalBinary.
func newHandle() *codec.MsgpackHandle {
	h := &codec.MsgpackHandle{PositiveIntUnsigned: true}
	h.TypeInfos = codec.NewTypeInfos([]string{"snapshot"}) // the tags of package api belong to other formats
	h.TimeNotBuiltin = true
	h.Canonical = true
	h.RawToString = true
	h.MaxDepth = maxDepth
	h.MapType = reflect.TypeFor[map[string]any]()
	return h
}

// Record is one undecoded value of state.bin. It is valid until the function that Scan passes it to returns.
type Record struct {
	Type  Type
	raw   []byte
	codec *pack.Codec
}

func (r Record) decode(v any) error {
	if kvpack.Decode(r.raw, v) > 0 {
		return nil
	}
	return r.codec.Decode(r.raw, v)
}

// Scan calls visit with the header and then with every record of a snapshot.
func Scan(source archive.Source, visit func(Record) error) (archive.Meta, error) {
	return source(func(state io.Reader) error {
		frames := framer{in: bufio.NewReaderSize(state, 64<<10)}
		handle := newHandle()
		handle.MaxInitLen = maxRecordSize // the lengths are verified; growing to them would take quadratic time
		record := Record{Type: typeHeader, codec: pack.New(handle)}
		for n := 0; ; n++ {
			var err error
			if record.raw, err = frames.next(record.Type); err == nil {
				err = visit(record)
			}
			if err != nil {
				return fmt.Errorf("record %d (%v) of %s: %w", n, record.Type, archive.StateFile, err)
			}
			next, err := frames.in.ReadByte()
			if err == io.EOF {
				return nil
			}
			if err != nil {
				return err
			}
			record.Type = Type(next)
		}
	})
}
