// Package memory estimates the memory of decoded values, and bounds what queues and the responses to slow clients hold.
package memory

import "reflect"

// Large is the Size above which a response is large, however few rows it has.
const Large = 2 << 20

// Small is the Size up to which a request or a response is never refused because of other clients, at the default
// limits.
const Small = 64 << 10

// SmallFor returns what takes the place of Small under a limit. It shrinks with the limit, since thousands of small items
// could otherwise exceed that many times over. The requests that keep a cluster running always stay below it.
func SmallFor(limit int) int {
	const share, least = 4096, 1 << 10
	return min(max(limit/share, least), Small)
}

// The allocations of a map, apart from its entries.
const (
	mapHeader   = 48
	minMapSlots = 8
)

// Size estimates the bytes of v and of all that it refers to, as if nothing were shared. v must have no cycles. Like an
// encoder, Size follows only exported fields.
func Size(v any) int { return total(reflect.ValueOf(v)) }

func total(v reflect.Value) int {
	if !v.IsValid() {
		return 0
	}
	return int(v.Type().Size()) + indirect(v)
}

// indirect returns the size of what v refers to.
func indirect(v reflect.Value) (size int) {
	switch v.Kind() {
	case reflect.String:
		return v.Len()
	case reflect.Pointer, reflect.Interface:
		return total(v.Elem())
	case reflect.Struct:
		return structSize(v)
	case reflect.Slice:
		if v.Type().Elem().Kind() == reflect.Uint8 {
			return v.Len()
		}
		for i := range v.Len() {
			size += total(v.Index(i))
		}
	case reflect.Map:
		return mapSize(v)
	}
	return size
}

func structSize(v reflect.Value) (size int) {
	for i := range v.NumField() {
		field := v.Field(i)
		switch kind := field.Kind(); {
		case kind <= reflect.Complex128, !field.CanInterface():
		case kind == reflect.String: // like numbers, too common for a call of indirect
			size += len(field.String())
		default:
			size += indirect(field)
		}
	}
	return size
}

func mapSize(m reflect.Value) int {
	switch {
	case m.IsNil():
		return 0
	case m.Len() == 0:
		return mapHeader
	}
	size := mapHeader + max(m.Len(), minMapSlots)*int(m.Type().Key().Size()+m.Type().Elem().Size())
	if texts, ok := reflect.TypeAssert[map[string]string](m); ok { // most maps; reflection would copy each entry
		for key, value := range texts {
			size += len(key) + len(value)
		}
		return size
	}
	for entry := m.MapRange(); entry.Next(); {
		size += indirect(entry.Key()) + indirect(entry.Value())
	}
	return size
}
