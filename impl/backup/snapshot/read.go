package snapshot

import (
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"tribune/impl/api"
	"tribune/impl/backup/archive"
	"tribune/impl/fsm"
	"tribune/impl/fsm/catalog"
	"tribune/impl/fsm/coordinate"
	"tribune/impl/fsm/kv"
)

// maxIndex is the highest index that a snapshot may have. It keeps the indexes of later entries below 2^53,
// the limit of the integers that JSON clients represent exactly.
const maxIndex = 1 << 52

// Read decodes a snapshot of Tribune or of Consul.
func Read(source archive.Source) (*Snapshot, error) {
	r := reader{Snapshot: &Snapshot{State: &fsm.State{}, Omitted: map[string]int{}}, nodes: map[string]bool{}}
	meta, err := Scan(source, r.add)
	if err != nil {
		return nil, err
	}
	r.Meta = meta
	r.Meta.Index = max(meta.Index, r.lastIndex)
	if r.Meta.Index > maxIndex {
		return nil, fmt.Errorf("the snapshot's index %d is above the limit of %d", r.Meta.Index, uint64(maxIndex))
	}
	// Blocking queries see a restore as a change of the whole catalog, so all its indexes can be the same.
	d := &r.State.Catalog
	for _, name := range d.IndexNames() {
		d.Indexes = append(d.Indexes, catalog.Index{Name: name, Index: r.Meta.Index})
	}
	r.finishACL()
	return r.Snapshot, nil
}

// reader builds a Snapshot from records.
type reader struct {
	*Snapshot
	lastIndex uint64          // from the header
	nodes     map[string]bool // lower-case names of the nodes added so far
	expansion expansion
}

func (r *reader) add(record Record) error {
	switch record.Type {
	case typeHeader:
		return r.addHeader(record)
	case typeRegister:
		return decodeWith(r, record, r.addRegistration)
	case typeCoordinate:
		return decodeWith(r, record, r.addCoordinates)
	case typeSession:
		return decodeWith(r, record, appendTo(&r.State.Sessions.Sessions))
	case typeKV:
		return decodeWith(r, record, r.addEntry)
	case typeTombstone:
		return decodeWith(r, record, r.addTombstone)
	case typeQuery:
		return decodeWith(r, record, appendTo(&r.State.Queries.Queries))
	case typeACLToken:
		return decodeWith(r, record, r.addToken)
	case typeACLPolicy:
		return decodeWith(r, record, appendTo(&r.State.ACL.Policies))
	case typeACLRole:
		return decodeWith(r, record, appendTo(&r.State.ACL.Roles))
	case typeACLRule:
		return decodeWith(r, record, appendTo(&r.State.ACL.BindingRules))
	case typeACLMethod:
		return decodeWith(r, record, r.addMethod)
	case typeAutopilot:
		return record.decode(&r.State.Autopilot)
	case typeIndex:
		return decodeWith(r, record, r.addIndex)
	case typeChunking:
		return r.omitChunks(record)
	case typeFederation, typeSystem:
		return nil // Consul's internal metadata
	}
	r.Omitted[fmt.Sprintf("%v records", record.Type)]++
	return nil
}

// decodeWith decodes a record and passes it to add. In a Consul snapshot, it counts the non-empty fields that
// T lacks as omitted, unless they name the default namespace or partition. If one of them names another namespace or
// partition, or a peered cluster, it omits the whole record instead.
func decodeWith[T any](r *reader, record Record, add func(T) error) error {
	var value T
	if err := record.decode(&value); err != nil {
		return err
	}
	if err := r.expansion.add(record, &value); err != nil {
		return err
	}
	if !r.FromConsul {
		return add(value)
	}
	var tree any
	if err := record.decode(&tree); err != nil {
		return err
	}
	var dropped, scopes []string
	unknownFields(record.Type.String(), tree, reflect.TypeFor[T](), func(parent, name string, v any) {
		switch name {
		case "Namespace", "Partition", "PeerName":
			if v != "default" || name == "PeerName" {
				scopes = append(scopes, fmt.Sprintf("%s %q", name, v))
			}
		default:
			dropped = append(dropped, parent+"."+name)
		}
	})
	if len(scopes) > 0 {
		r.Omitted[fmt.Sprintf("%v records with %s", record.Type, slices.Min(scopes))]++
		return nil
	}
	for _, field := range dropped {
		r.Omitted[fmt.Sprintf("values of the field %q", field)]++
	}
	return add(value)
}

func appendTo[T any](list *[]T) func(T) error {
	return func(v T) error {
		*list = append(*list, v)
		return nil
	}
}

func (r *reader) addHeader(record Record) error {
	// Nomad and Vault use the same archive for their own states.
	var keys map[string]codec.Raw
	if err := record.decode(&keys); err != nil || keys["LastIndex"] == nil {
		return errors.New("not a Tribune or Consul snapshot")
	}
	var h header
	if err := record.decode(&h); err != nil {
		return err
	}
	r.lastIndex = h.LastIndex
	if r.FromConsul = h.Tribune == nil; r.FromConsul {
		return nil
	}
	if h.Tribune.Format > extrasFormat {
		return fmt.Errorf("the snapshot has format %d and this release reads up to %d: upgrade Tribune",
			h.Tribune.Format, extrasFormat)
	}
	r.State.KV.Freed = h.Tribune.Freed
	r.State.KV.LockMarks = h.Tribune.LockMarks
	r.State.Authority = h.Tribune.Authority
	r.State.ACL.Seeds = h.Tribune.ACLSeeds
	return nil
}

func (r *reader) addCoordinates(batch []api.NodeCoordinate) error {
	d := &r.State.Coordinates
	for _, c := range batch {
		if coordinate.Check(c.Coord) != nil {
			r.Omitted["invalid network coordinates"]++
			continue
		}
		d.Coordinates = append(d.Coordinates, c)
		d.Indexes = append(d.Indexes, r.lastIndex)
	}
	return nil
}

func (r *reader) addEntry(e *api.DirEntry) error {
	if e == nil || e.Key == "" {
		return errors.New("the entry has no key")
	}
	r.State.KV.Entries = append(r.State.KV.Entries, e)
	return nil
}

func (r *reader) addTombstone(e api.DirEntry) error {
	r.State.KV.Tombstones = append(r.State.KV.Tombstones, kv.Tombstone{Key: e.Key, Index: e.ModifyIndex})
	return nil
}

func (r *reader) addIndex(i tableIndex) error {
	if field := tableIndexes(r.State)[i.Key]; field != nil {
		*field = i.Value
	}
	return nil
}

// omitChunks counts the large values of which Consul had replicated only a part. Their writes were
// not acknowledged.
func (r *reader) omitChunks(record Record) error {
	var state struct{ ChunkMap map[uint64]codec.Raw }
	if err := record.decode(&state); err != nil {
		return err
	}
	if n := len(state.ChunkMap); n > 0 {
		r.Omitted["unfinished writes of large values"] += n
	}
	return nil
}
