package trace

import (
	"bufio"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"time"
)

// The compact form of a trace begins with magic, a header line. Each event then has: the time since the
// previous event (varint, nanoseconds), the kind (one byte), size (varint), sum (uvarint), the time
// in transit (varint, nanoseconds), and node, peer and text as strings. Strings are interned: a
// uvarint n > 0 refers to entry n-1 of the string table. A zero is followed by the length (uvarint)
// and the bytes of a new string, which is appended to the table unless that has maxStrings entries.
const (
	magic      = "tribune trace 2\n"
	maxStrings = 1 << 16
	maxText    = 1 << 20 // longer strings are truncated
)

// Recording is a Recorder that computes the fingerprint of all events, keeps the latest ones in
// memory, and can write all of them to a file.
type Recording struct {
	out     *bufio.Writer
	sum     hash.Hash
	keep    int
	recent  []Event // a ring buffer once it is full
	count   uint64
	last    time.Duration
	strings map[string]uint64
	buffer  []byte
	err     error
}

// NewRecording returns a recording that keeps the given number of events in memory. If out is not
// nil, it writes all events there in the compact form.
func NewRecording(out io.Writer, keep int) *Recording {
	r := &Recording{sum: sha256.New(), keep: keep, strings: map[string]uint64{}}
	if out != nil {
		r.out = bufio.NewWriterSize(out, 1<<16)
		_, r.err = r.out.WriteString(magic)
	}
	return r
}

// Record implements Recorder. Calls must not overlap.
func (r *Recording) Record(e Event) {
	start := len(r.buffer)
	b := binary.AppendVarint(r.buffer, int64(e.At-r.last))
	r.last = e.At
	b = append(b, byte(e.Kind))
	b = binary.AppendVarint(b, e.Size)
	b = binary.AppendUvarint(b, e.Sum)
	b = binary.AppendVarint(b, int64(e.After))
	b = r.appendString(b, e.Node)
	b = r.appendString(b, e.Peer)
	b = r.appendString(b, e.Text)
	if r.out != nil && r.err == nil {
		_, r.err = r.out.Write(b[start:])
	}
	r.buffer = b
	if len(b) > 1<<14 {
		r.flushToHash()
	}
	r.count++
	if r.keep == 0 {
		return
	}
	if len(r.recent) < r.keep {
		r.recent = append(r.recent, e)
	} else {
		r.recent[(r.count-1)%uint64(r.keep)] = e
	}
}

func (r *Recording) appendString(b []byte, s string) []byte {
	s = s[:min(len(s), maxText)]
	if n, ok := r.strings[s]; ok {
		return binary.AppendUvarint(b, n+1)
	}
	if len(r.strings) < maxStrings {
		r.strings[s] = uint64(len(r.strings))
	}
	b = append(b, 0)
	b = binary.AppendUvarint(b, uint64(len(s)))
	return append(b, s...)
}

func (r *Recording) flushToHash() {
	_, _ = r.sum.Write(r.buffer) // never fails
	r.buffer = r.buffer[:0]
}

// Fingerprint returns the SHA-256 of all events so far, in hexadecimal.
func (r *Recording) Fingerprint() string {
	r.flushToHash()
	return hex.EncodeToString(r.sum.Sum(nil))
}

// Count returns the number of events so far.
func (r *Recording) Count() uint64 { return r.count }

// Recent returns the events in memory, oldest first.
func (r *Recording) Recent() []Event {
	if len(r.recent) < r.keep || r.keep == 0 {
		return append([]Event(nil), r.recent...)
	}
	oldest := r.count % uint64(r.keep)
	return append(append([]Event(nil), r.recent[oldest:]...), r.recent[:oldest]...)
}

// Flush writes buffered data, and returns the first error of any write.
func (r *Recording) Flush() error {
	if r.out != nil && r.err == nil {
		r.err = r.out.Flush()
	}
	return r.err
}

// Reader reads a trace in the compact form.
type Reader struct {
	in      *bufio.Reader
	last    time.Duration
	strings []string
	count   uint64
	started bool
}

// ErrFormat is returned for a damaged trace, and for input that is not a trace.
var ErrFormat = errors.New("not a trace, or a damaged one")

// NewReader returns a reader of the trace in r.
func NewReader(r io.Reader) *Reader { return &Reader{in: bufio.NewReaderSize(r, 1<<16)} }

// Next returns the next event, or io.EOF at the end. If the trace is damaged or ends within an
// event, the error wraps ErrFormat.
func (r *Reader) Next() (Event, error) {
	if !r.started {
		head := make([]byte, len(magic))
		_, err := io.ReadFull(r.in, head)
		if err != nil && err != io.EOF && err != io.ErrUnexpectedEOF {
			return Event{}, fmt.Errorf("read a trace: %w", err)
		}
		if string(head) != magic {
			return Event{}, fmt.Errorf("%w: its first line is not %q", ErrFormat, magic)
		}
		r.started = true
	}
	if _, err := r.in.Peek(1); err != nil {
		return Event{}, err
	}
	e, err := r.readEvent()
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return Event{}, fmt.Errorf("%w: event %d: %w", ErrFormat, r.count, err)
	}
	r.count++
	return e, nil
}

func (r *Reader) readEvent() (e Event, err error) {
	delta, err := binary.ReadVarint(r.in)
	if err != nil {
		return e, err
	}
	r.last += time.Duration(delta)
	e.At = r.last
	kind, err := r.in.ReadByte()
	if err != nil {
		return e, err
	}
	if e.Kind = Kind(kind); e.Kind == KindNone || e.Kind >= numKinds {
		return e, fmt.Errorf("unknown kind %d", kind)
	}
	if e.Size, err = binary.ReadVarint(r.in); err != nil {
		return e, err
	}
	if e.Sum, err = binary.ReadUvarint(r.in); err != nil {
		return e, err
	}
	transit, err := binary.ReadVarint(r.in)
	if err != nil {
		return e, err
	}
	e.After = time.Duration(transit)
	for _, s := range []*string{&e.Node, &e.Peer, &e.Text} {
		if *s, err = r.readString(); err != nil {
			return e, err
		}
	}
	return e, nil
}

func (r *Reader) readString() (string, error) {
	n, err := binary.ReadUvarint(r.in)
	if err != nil {
		return "", err
	}
	if n > 0 {
		if n > uint64(len(r.strings)) {
			return "", fmt.Errorf("string %d was not defined", n)
		}
		return r.strings[n-1], nil
	}
	if n, err = binary.ReadUvarint(r.in); err != nil {
		return "", err
	}
	if n > maxText {
		return "", fmt.Errorf("a string of %d bytes is too long", n)
	}
	b := make([]byte, n)
	if _, err := io.ReadFull(r.in, b); err != nil {
		return "", err
	}
	if len(r.strings) < maxStrings {
		r.strings = append(r.strings, string(b))
	}
	return string(b), nil
}

// Diff returns the number, from zero, of the first event in which two traces differ, and both
// events. A nil event is the end of its trace. Equal traces give two nil events.
func Diff(a, b *Reader) (index uint64, ea, eb *Event, err error) {
	next := func(r *Reader) (*Event, error) {
		e, err := r.Next()
		if errors.Is(err, io.EOF) {
			return nil, nil
		}
		return &e, err
	}
	for ; ; index++ {
		if ea, err = next(a); err != nil {
			return index, nil, nil, err
		}
		if eb, err = next(b); err != nil {
			return index, nil, nil, err
		}
		if ea == nil || eb == nil || *ea != *eb {
			return index, ea, eb, nil
		}
	}
}

// Difference describes the first difference between two traces; "" if they are equal.
func Difference(before, after io.Reader) (string, error) {
	index, a, b, err := Diff(NewReader(before), NewReader(after))
	if err != nil || a == nil && b == nil {
		return "", err
	}
	text := func(e *Event) string {
		if e == nil {
			return "the end"
		}
		return Format(*e)
	}
	return fmt.Sprintf("the first event that differs is number %d:\n  was %s\n  is  %s", index, text(a), text(b)), nil
}
