package snapshot

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"

	"tribune/impl/backup/archive"
	"tribune/impl/base/limit"
	"tribune/impl/base/memory"
)

// A few kilobytes of an archive can unpack to millions of empty records, or of empty elements of a list, and each
// would be decoded into a whole struct. These limits refuse that. They lie above what writes can store.
const (
	maxRecordSize = 64 << 20 // as large as a log entry can be
	maxDepth      = 32_000   // a proxy's settings may be nested as deep as package json allows, 10,000 levels

	// Records with more than usualValues values, which earlier releases could store, share spareValues.
	usualValues = 2 * limit.MaxValues
	spareValues = 1 << 22

	// Beyond the first spareRecords, records must have meanRecordSize bytes on average. The names of
	// their fields alone take more.
	spareRecords   = 1 << 16
	meanRecordSize = 48

	// Beyond spareMemory, decoded records may take maxExpansion times their encoded size. Real ones take about as much
	// as their encoding, which repeats the names of their fields.
	spareMemory  = 64 << 20
	maxExpansion = 4

	// The header lists lock-delays, which may be many. Beyond spareValues, each value must have this many bytes.
	headerValueSize = 3
	maxHeaderValues = 1 << 25 // over four million lock-delays
)

var errSparse = errors.New("the snapshot has too many empty records or values to be the state of a cluster")

// expansion compares the memory of the decoded records with their encoded size.
type expansion struct{ encoded, decoded int64 }

// add counts a record and its value, and returns an error if the records so far exceed the limit.
func (e *expansion) add(r Record, value any) error {
	e.encoded += int64(len(r.raw))
	e.decoded += int64(memory.Size(value))
	if e.decoded > spareMemory+maxExpansion*e.encoded {
		return fmt.Errorf("%w: its records take more memory than the limit of %d MiB plus %d times their size",
			errSparse, spareMemory>>20, maxExpansion)
	}
	return nil
}

// framer splits state.bin into records, and enforces the limits.
type framer struct {
	in      *bufio.Reader
	raw     bytes.Buffer
	records int64
	size    int64 // of all records so far
	spent   int64 // of spareValues
}

// next returns the encoded value of a record of type t. It is valid until the next call.
func (f *framer) next(t Type) ([]byte, error) {
	bounds := limit.Msgpack{Bytes: maxRecordSize, Values: usualValues + spareValues - f.spent}
	if t == typeHeader {
		bounds = limit.Msgpack{Bytes: archive.MaxStateSize, Values: maxHeaderValues}
	}
	f.raw.Reset()
	values, err := bounds.Copy(&f.raw, f.in)
	if err != nil {
		return nil, err
	}
	size, allowed := int64(f.raw.Len()), int64(usualValues)
	if t == typeHeader {
		allowed += size / headerValueSize
	}
	f.records++
	f.size += size
	f.spent += max(0, values-allowed)
	if f.spent > spareValues || f.records > spareRecords+f.size/meanRecordSize {
		return nil, errSparse
	}
	return f.raw.Bytes(), nil
}
