package limit

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
)

// Msgpack bounds an encoded msgpack value. A value that passes also has all the content that it declares,
// so a decoder may allocate by the declared lengths.
type Msgpack struct {
	Bytes  int64
	Values int64 // elements of lists, and keys and values of maps, at any depth
}

// Check returns an error if the value at the start of b is incomplete or exceeds m.
func (m Msgpack) Check(b []byte) error {
	_, _, err := m.measure(b)
	return err
}

// measure is like Check, and also returns the size of the value and how many values it contains.
func (m Msgpack) measure(b []byte) (size int, values int64, err error) {
	values, err = m.walk(func() []byte { return b[size:] }, func(n int64) error {
		if n > int64(len(b)-size) {
			return io.ErrUnexpectedEOF
		}
		size += int(n)
		return nil
	})
	return size, values, err
}

// Copy copies one value from src to dst, and returns how many values it contains. It stops with an error as soon as
// a declared length exceeds m.
func (m Msgpack) Copy(dst *bytes.Buffer, src *bufio.Reader) (values int64, err error) {
	buffered, _ := src.Peek(src.Buffered())
	if size, values, err := m.measure(buffered); err == nil { // most values are small
		dst.Write(buffered[:size])
		_, _ = src.Discard(size)
		return values, nil
	}
	peek := func() []byte {
		b, _ := src.Peek(maxHead) // reading on reports the error
		return b
	}
	return m.walk(peek, func(n int64) error {
		for n > 0 {
			chunk, err := src.Peek(int(min(n, int64(src.Size()))))
			if err == io.EOF {
				return io.ErrUnexpectedEOF
			} else if err != nil {
				return err
			}
			dst.Write(chunk)
			_, _ = src.Discard(len(chunk)) // the bytes are buffered
			n -= int64(len(chunk))
		}
		return nil
	})
}

// walk visits a value and those in it. peek returns the next maxHead bytes or more, unless the input ends before;
// consume advances in the input.
func (m Msgpack) walk(peek func() []byte, consume func(n int64) error) (values int64, err error) {
	var total int64
	for visited := int64(0); visited <= values; visited++ {
		var head [maxHead]byte // if the input ends within the head, consume fails
		copy(head[:], peek())
		size, children := parseHead(head)
		total, values = total+size, values+children
		switch {
		case size == 0:
			return 0, errors.New("not in msgpack format")
		case total > m.Bytes:
			return 0, fmt.Errorf("larger than the limit of %d bytes", m.Bytes)
		case values > m.Values:
			return 0, fmt.Errorf("more values than the limit of %d", m.Values)
		}
		if err := consume(size); err != nil {
			return 0, err
		}
	}
	return values, nil
}

// maxHead is the size of a type byte with the longest length.
const maxHead = 5

// parseHead returns the size of a value without the values in it, and their number. The size is 0 for an invalid
// type byte (MessagePack specification: Formats).
func parseHead(head [maxHead]byte) (size, children int64) {
	// length reads the length of width bytes that follows the type byte.
	length := func(width int64) (n int64) {
		for _, b := range head[1 : 1+width] {
			n = n<<8 | int64(b)
		}
		return n
	}
	switch t := int64(head[0]); {
	case t <= 0x7f, t >= 0xe0, t == 0xc0, t == 0xc2, t == 0xc3: // fixint, nil, bool
		return 1, 0
	case t <= 0x8f: // fixmap
		return 1, 2 * (t - 0x80)
	case t <= 0x9f: // fixarray
		return 1, t - 0x90
	case t <= 0xbf: // fixstr
		return 1 + t - 0xa0, 0
	case t == 0xc1:
		return 0, 0
	case t <= 0xc6: // bin
		width := int64(1) << (t - 0xc4)
		return 1 + width + length(width), 0
	case t <= 0xc9: // ext
		width := int64(1) << (t - 0xc7)
		return 2 + width + length(width), 0
	case t <= 0xcb: // float
		return 1 + 4<<(t-0xca), 0
	case t <= 0xd3: // uint, int
		return 1 + 1<<((t-0xcc)%4), 0
	case t <= 0xd8: // fixext
		return 2 + 1<<(t-0xd4), 0
	case t <= 0xdb: // str
		width := int64(1) << (t - 0xd9)
		return 1 + width + length(width), 0
	case t <= 0xdd: // array
		width := int64(2) << (t - 0xdc)
		return 1 + width, length(width)
	default: // map
		width := int64(2) << (t - 0xde)
		return 1 + width, 2 * length(width)
	}
}
