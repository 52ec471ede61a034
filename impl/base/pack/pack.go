// Package pack converts plain Go structs to msgpack and back, in memory. It reuses the library's encoders
// and decoders, which are larger than most messages.
package pack

import (
	"slices"
	"sync"

	"github.com/hashicorp/go-msgpack/v2/codec"
)

// Codec encodes and decodes with the settings of one handle. It is safe for concurrent use.
type Codec struct{ encoders, decoders sync.Pool }

// New returns a codec. The caller must not change the handle afterwards.
func New(h *codec.MsgpackHandle) *Codec {
	c := &Codec{}
	c.encoders.New = func() any { return &encoder{Encoder: codec.NewEncoderBytes(nil, h), message: []byte{}} }
	c.decoders.New = func() any { return codec.NewDecoderBytes(nil, h) }
	return c
}

// maxPooled is the size of the largest buffer that is reused. A pool that is in use never frees one.
const maxPooled = 1 << 20

// encoder is a codec.Encoder with its buffer.
type encoder struct {
	*codec.Encoder
	message []byte
}

// Encode returns the msgpack encoding of v, or an error if v cannot be encoded.
func (c *Codec) Encode(v any) ([]byte, error) { return c.EncodeSized(v, 0) }

// EncodeSized is like Encode, given an estimate of the result's size. Growing a large buffer in steps would
// allocate several times as much.
func (c *Codec) EncodeSized(v any, size int) ([]byte, error) {
	e := c.encoders.Get().(*encoder)
	e.message = slices.Grow(e.message[:0], size)
	e.ResetBytes(&e.message)
	if err := e.Encode(v); err != nil {
		return nil, err
	}
	if cap(e.message) > maxPooled {
		return e.message, nil
	}
	defer c.encoders.Put(e)
	return slices.Clone(e.message), nil
}

// Decode decodes the msgpack data b into v, which must be a pointer. v keeps no reference to b. After an
// error, v may have been changed.
func (c *Codec) Decode(b []byte, v any) error {
	if b == nil {
		b = []byte{} // ResetBytes ignores a nil slice
	}
	d := c.decoders.Get().(*codec.Decoder)
	d.ResetBytes(b)
	err := d.Decode(v)
	d.ResetBytes([]byte{}) // so that the pooled decoder does not retain b
	c.decoders.Put(d)
	return err
}
