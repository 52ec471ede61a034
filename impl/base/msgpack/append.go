// Package msgpack writes and reads the basic values of MessagePack, for the packages that bypass hashicorp/go-msgpack
// where it is too slow.
package msgpack

import (
	"encoding/binary"
	"math"
)

// Type bytes (MessagePack specification: Formats). The wider forms of a type follow its narrowest one.
const (
	fixMap      = 0x80
	fixArray    = 0x90
	fixStr      = 0xa0
	Nil         = 0xc0
	falseTag    = 0xc2
	trueTag     = 0xc3
	bin8        = 0xc4
	uint8Tag    = 0xcc
	int64Tag    = 0xd3
	str8        = 0xd9
	array16     = 0xdc
	map16       = 0xde
	maxFixCount = 15
)

// AppendListHead appends the beginning of a list of n values to b.
func AppendListHead(b []byte, n int) []byte { return appendHead(b, fixArray, array16, n) }

// AppendMapHead appends the beginning of a map of n pairs to b.
func AppendMapHead(b []byte, n int) []byte { return appendHead(b, fixMap, map16, n) }

// AppendOpenMapHead appends the beginning of a map to b, whose number of pairs SetMapLen fills in later.
func AppendOpenMapHead(b []byte) []byte { return append(b, map16, 0, 0) }

// SetMapLen completes the head from AppendOpenMapHead that b begins with.
func SetMapLen(b []byte, n uint16) { binary.BigEndian.PutUint16(b[1:], n) }

func appendHead(b []byte, fixed, wide byte, n int) []byte {
	switch {
	case n <= maxFixCount:
		return append(b, fixed+byte(n))
	case n <= math.MaxUint16:
		return binary.BigEndian.AppendUint16(append(b, wide), uint16(n))
	}
	return binary.BigEndian.AppendUint32(append(b, wide+1), uint32(n))
}

// appendNumber appends n in 1, 2, 4 or 8 bytes, after the type byte for that width.
func appendNumber(b []byte, narrowest byte, n uint64) []byte {
	switch {
	case n <= math.MaxUint8:
		return append(b, narrowest, byte(n))
	case n <= math.MaxUint16:
		return binary.BigEndian.AppendUint16(append(b, narrowest+1), uint16(n))
	case n <= math.MaxUint32:
		return binary.BigEndian.AppendUint32(append(b, narrowest+2), uint32(n))
	}
	return binary.BigEndian.AppendUint64(append(b, narrowest+3), n)
}

// AppendUint appends n to b.
func AppendUint(b []byte, n uint64) []byte {
	if n < fixMap {
		return append(b, byte(n))
	}
	return appendNumber(b, uint8Tag, n)
}

// AppendInt appends n to b.
func AppendInt(b []byte, n int64) []byte {
	if n < 0 {
		return binary.BigEndian.AppendUint64(append(b, int64Tag), uint64(n))
	}
	return AppendUint(b, uint64(n))
}

// AppendBool appends v to b.
func AppendBool(b []byte, v bool) []byte {
	if v {
		return append(b, trueTag)
	}
	return append(b, falseTag)
}

// AppendString appends s to b.
func AppendString(b []byte, s string) []byte {
	if len(s) < 32 {
		return append(append(b, fixStr+byte(len(s))), s...)
	}
	return append(appendNumber(b, str8, uint64(len(s))), s...)
}

// AppendBytes appends v, which may be nil, to b.
func AppendBytes(b, v []byte) []byte {
	if v == nil {
		return append(b, Nil)
	}
	return append(appendNumber(b, bin8, uint64(len(v))), v...)
}
