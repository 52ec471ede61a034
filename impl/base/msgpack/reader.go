package msgpack

import (
	"bytes"
	"math"
)

// A Reader reads what this package appends. It declines anything else, and from then on returns zeros.
type Reader struct {
	rest     []byte
	declined bool
}

// NewReader returns a Reader of b.
func NewReader(b []byte) Reader { return Reader{rest: b} }

// Len returns the number of unread bytes.
func (r *Reader) Len() int { return len(r.rest) }

// Decline gives up on the input.
func (r *Reader) Decline() { *r = Reader{declined: true} }

// Declined reports whether r has given up on its input.
func (r *Reader) Declined() bool { return r.declined }

func (r *Reader) take(n uint64) (b []byte) {
	if n > uint64(len(r.rest)) {
		r.Decline()
		return nil
	}
	b, r.rest = r.rest[:n], r.rest[n:]
	return b
}

func (r *Reader) bigEndian(width uint64) (n uint64) {
	for _, b := range r.take(width) {
		n = n<<8 | uint64(b)
	}
	return n
}

func (r *Reader) tag() byte {
	if len(r.rest) == 0 {
		r.Decline()
		return 0
	}
	t := r.rest[0]
	r.rest = r.rest[1:]
	return t
}

// skip reads the next type byte if it is tag, and reports whether it was.
func (r *Reader) skip(tag byte) bool {
	if len(r.rest) == 0 || r.rest[0] != tag {
		return false
	}
	r.rest = r.rest[1:]
	return true
}

// SkipNil reads the next value if it is nil, and reports whether it was.
func (r *Reader) SkipNil() bool { return r.skip(Nil) }

// Bool reads a boolean.
func (r *Reader) Bool() bool {
	t := r.tag()
	if t != trueTag && t != falseTag {
		r.Decline()
	}
	return t == trueTag
}

// Uint reads an unsigned integer.
func (r *Reader) Uint() uint64 {
	switch t := r.tag(); {
	case t < fixMap:
		return uint64(t)
	case t-uint8Tag < 4:
		return r.bigEndian(1 << (t - uint8Tag))
	}
	r.Decline()
	return 0
}

// Int reads an integer.
func (r *Reader) Int() int64 {
	if r.skip(int64Tag) {
		return int64(r.bigEndian(8))
	}
	n := r.Uint()
	if n > math.MaxInt64 {
		r.Decline()
		return 0
	}
	return int64(n)
}

// Text reads a string or a byte string, and returns it as a part of the input.
func (r *Reader) Text() []byte {
	switch t := r.tag(); {
	case t-fixStr < 32:
		return r.take(uint64(t - fixStr))
	case t-str8 < 3:
		return r.take(r.bigEndian(1 << (t - str8)))
	case t-bin8 < 3:
		return r.take(r.bigEndian(1 << (t - bin8)))
	}
	r.Decline()
	return nil
}

// Bytes is like Text, but returns a copy, and also reads nil.
func (r *Reader) Bytes() []byte {
	if r.SkipNil() {
		return nil
	}
	return bytes.Clone(r.Text())
}

// ListHead reads the beginning of a list, and returns the number of values that it announces.
func (r *Reader) ListHead() int { return r.head(fixArray, array16) }

// MapHead reads the beginning of a map, and returns the number of pairs that it announces.
func (r *Reader) MapHead() int { return r.head(fixMap, map16) }

func (r *Reader) head(fixed, wide byte) int {
	switch t := r.tag(); {
	case t-fixed <= maxFixCount:
		return int(t - fixed)
	case t-wide < 2:
		return int(min(r.bigEndian(2<<(t-wide)), math.MaxInt32))
	}
	r.Decline()
	return 0
}
