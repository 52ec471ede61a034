package sparse

import (
	"reflect"

	"tribune/impl/base/msgpack"
)

// usualSize is enough for most messages of KV, whose buffer would otherwise grow six times.
const usualSize = 512

// Encode returns the encoding of the message that v points to, or declines. sizeHint estimates its length.
func (c Codec) Encode(v any, sizeHint int) (b []byte, ok bool) {
	l := c.layouts[reflect.TypeOf(v)]
	if l == nil {
		return nil, false
	}
	return l.append(make([]byte, 0, max(sizeHint, usualSize)), reflect.ValueOf(v).Elem()), true
}

func (l *layout) append(b []byte, v reflect.Value) []byte {
	switch v.Kind() {
	case reflect.String:
		return msgpack.AppendString(b, v.String())
	case reflect.Bool:
		return msgpack.AppendBool(b, v.Bool())
	case reflect.Int, reflect.Int64:
		return msgpack.AppendInt(b, v.Int())
	case reflect.Uint64:
		return msgpack.AppendUint(b, v.Uint())
	case reflect.Struct:
		return l.appendStruct(b, v)
	}
	switch {
	case v.IsNil():
		return append(b, msgpack.Nil)
	case v.Kind() == reflect.Pointer:
		return l.elem.append(b, v.Elem())
	case v.Kind() == reflect.Map:
		return l.appendMap(b, v)
	case l.elem == nil:
		return msgpack.AppendBytes(b, v.Bytes())
	}
	b = msgpack.AppendListHead(b, v.Len())
	for i := range v.Len() {
		b = l.elem.append(b, v.Index(i))
	}
	return b
}

func (l *layout) appendStruct(b []byte, v reflect.Value) []byte {
	start := len(b)
	b = msgpack.AppendOpenMapHead(b)
	var count uint16
	for i := range l.fields {
		f := &l.fields[i]
		value := v.FieldByIndex(f.index)
		if l.complete || !f.omits(value) {
			b = msgpack.AppendString(b, f.name)
			b = f.append(b, value)
			count++
		}
	}
	msgpack.SetMapLen(b[start:], count)
	return b
}

func (f *field) omits(v reflect.Value) bool {
	if f.omitEmpty {
		return v.Len() == 0
	}
	return v.IsZero()
}

func (l *layout) appendMap(b []byte, v reflect.Value) []byte {
	b = msgpack.AppendMapHead(b, v.Len())
	for pair := v.MapRange(); pair.Next(); {
		b = msgpack.AppendString(b, pair.Key().String())
		b = l.elem.append(b, pair.Value())
	}
	return b
}
