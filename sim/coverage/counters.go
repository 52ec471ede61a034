package coverage

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
)

// A Block identifies a basic block within one binary.
type Block struct{ Package, Func, Index uint32 }

// A Counter is the number of times that a block ran, on all nodes. It is not zero.
type Counter struct {
	Block
	Count uint32
}

// Measure calls run, which starts a run with the given context, and returns the counters of that run, or
// the error of run. There are no counters if the process crashed or was killed. Measure is safe for concurrent use.
func Measure(ctx context.Context, run func(context.Context) error) ([]Counter, error) {
	c, err := NewCollector()
	if err != nil {
		return nil, err
	}
	defer func() { _ = c.Close() }() // a failure only leaves temporary files
	if err := run(c.Context(ctx)); err != nil {
		return nil, err
	}
	files, err := c.counterFiles()
	if err != nil || len(files) == 0 {
		return nil, err
	}
	if len(files) > 1 {
		return nil, fmt.Errorf("measure coverage: %d processes have written counters, want one", len(files))
	}
	data, err := os.ReadFile(files[0])
	if err != nil {
		return nil, err
	}
	return decode(data)
}

// header is the beginning of a counter file with one segment: CounterFileHeader and CounterSegmentHeader of Go's
// package internal/coverage. The only public reader, go tool covdata, is too slow to call after every run.
type header struct {
	Magic    [4]byte
	Version  uint32
	MetaHash [16]byte
	Flavor   uint8
	_        [7]byte

	Funcs         uint64
	Strings, Args uint32 // lengths in bytes
}

const (
	magic         = "\x00cwm"
	version       = 1
	flavorULEB128 = 2
)

// decode returns the counters in a file that a process wrote at its exit.
func decode(data []byte) ([]Counter, error) {
	r := bytes.NewReader(data)
	var h header
	if err := binary.Read(r, binary.LittleEndian, &h); err != nil {
		return nil, fmt.Errorf("decode coverage counters: %w", err)
	}
	if string(h.Magic[:]) != magic || h.Version != version || h.Flavor != flavorULEB128 {
		return nil, fmt.Errorf("decode coverage counters: unknown format: magic %q, version %d, flavor %d", h.Magic,
			h.Version, h.Flavor)
	}
	skip := (int64(h.Strings) + int64(h.Args) + 3) &^ 3
	_, err := r.Seek(skip, io.SeekCurrent)
	next := func() uint32 {
		if err != nil {
			return 0
		}
		var n uint64
		if n, err = binary.ReadUvarint(r); n > math.MaxUint32 {
			err = errors.New("a number has more than 32 bits")
		}
		return uint32(n)
	}
	var counters []Counter
	for f := uint64(0); f < h.Funcs && err == nil; f++ {
		blocks, pkg, fn := next(), next(), next()
		for i := uint32(0); i < blocks && err == nil; i++ {
			if n := next(); n > 0 {
				counters = append(counters, Counter{Block{pkg, fn, i}, n})
			}
		}
	}
	if err != nil {
		return nil, fmt.Errorf("decode coverage counters: %w", err)
	}
	return counters, nil
}
