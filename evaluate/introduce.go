package evaluate

import (
	"math/rand/v2"
	"reflect"
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/hashicorp/memberlist"
)

// introduce makes all members of memberlist known to each other without messages. Each gets, in an order of its own, a
// copy of the state that every other member has of itself. In a pool of 5,000 members, 25 million messages would take
// several times as long as the measurement, and the queues in which members pass them on a fifth of the memory.
func (p pool) introduce(r *rand.Rand) {
	own := make([]reflect.Value, len(p))
	names := make([]reflect.Value, len(p))
	for i, m := range p {
		own[i] = private(m.list, "nodes").Index(0).Elem()
		names[i] = reflect.ValueOf(m.node.Name())
	}
	for _, m := range p {
		nodes, byName := private(m.list, "nodes"), private(m.list, "nodeMap")
		states := reflect.MakeSlice(reflect.SliceOf(own[0].Type()), len(p), len(p))
		list := reflect.MakeSlice(nodes.Type(), len(p), len(p))
		index := reflect.MakeMapWithSize(byName.Type(), len(p))
		for k, other := range r.Perm(len(p)) {
			states.Index(k).Set(own[other])
			state := states.Index(k).Addr()
			list.Index(k).Set(state)
			index.SetMapIndex(names[other], state)
		}
		lock := private(m.list, "nodeLock").Addr().Interface().(*sync.RWMutex)
		lock.Lock()
		nodes.Set(list)
		byName.Set(index)
		private(m.list, "numNodes").Addr().Interface().(*atomic.Uint32).Store(uint32(len(p)))
		lock.Unlock()
	}
}

// private returns a field of memberlist that has no accessor. It panics if there is no such field.
func private(list *memberlist.Memberlist, field string) reflect.Value {
	f := reflect.ValueOf(list).Elem().FieldByName(field)
	if !f.IsValid() {
		panic("evaluate: memberlist.Memberlist has no field " + field)
	}
	return reflect.NewAt(f.Type(), unsafe.Pointer(f.UnsafeAddr())).Elem()
}
