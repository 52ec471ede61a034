package evaluate

import (
	"math/rand/v2"
	"reflect"
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/hashicorp/memberlist"
)

// fillMemberLists gives each member a copy of every member's own node state, in random order, without sending messages.
// The members must not run serf. In a pool of 5,000 members, joining by gossip would take 25 million messages and
// several times as long as the measurement, and the members' broadcast queues would take a fifth of the memory.
func (p pool) fillMemberLists(r *rand.Rand) {
	selfStates := make([]reflect.Value, len(p))
	names := make([]reflect.Value, len(p))
	for i, m := range p {
		selfStates[i] = unexportedField(m.list, "nodes").Index(0).Elem()
		names[i] = reflect.ValueOf(m.node.Name())
	}
	for _, m := range p {
		nodes, byName := unexportedField(m.list, "nodes"), unexportedField(m.list, "nodeMap")
		states := reflect.MakeSlice(reflect.SliceOf(selfStates[0].Type()), len(p), len(p))
		list := reflect.MakeSlice(nodes.Type(), len(p), len(p))
		index := reflect.MakeMapWithSize(byName.Type(), len(p))
		for k, other := range r.Perm(len(p)) {
			states.Index(k).Set(selfStates[other])
			state := states.Index(k).Addr()
			list.Index(k).Set(state)
			index.SetMapIndex(names[other], state)
		}
		lock := unexportedField(m.list, "nodeLock").Addr().Interface().(*sync.RWMutex)
		lock.Lock()
		nodes.Set(list)
		byName.Set(index)
		unexportedField(m.list, "numNodes").Addr().Interface().(*atomic.Uint32).Store(uint32(len(p)))
		lock.Unlock()
	}
}

// dropAnnouncements empties memberlist's queue of a member that runs serf. After a join, that queue announces each new
// member with its tags, which would fill the packets of a large pool for minutes. Members without tags need only seconds.
func (m *member) dropAnnouncements() {
	if m.serf != nil {
		unexportedField(m.serf.Memberlist(), "broadcasts").Interface().(*memberlist.TransmitLimitedQueue).Reset()
	}
}

// unexportedField returns a field of memberlist that has no accessor. It panics if there is no such field.
func unexportedField(list *memberlist.Memberlist, field string) reflect.Value {
	f := reflect.ValueOf(list).Elem().FieldByName(field)
	if !f.IsValid() {
		panic("evaluate: memberlist.Memberlist has no field " + field)
	}
	return reflect.NewAt(f.Type(), unsafe.Pointer(f.UnsafeAddr())).Elem()
}
