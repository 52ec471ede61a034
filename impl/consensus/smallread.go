package consensus

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
)

// raft-wal reads 64 KiB for each entry, and a server that starts reads its whole log, much of it twice. So the segments
// that exist at the start are read through a smallReader.

// smallRead is the size of a read that holds most entries with their frame.
const smallRead = 1 << 10

// smallReader reads the small entries of a segment itself, and leaves all others, and all errors, to raft-wal.
type smallReader struct {
	types.SegmentReader
	file   *os.File
	offset func(index uint64) (uint32, error) // of an entry's frame
}

func (f filer) openSmall(info types.SegmentInfo, r types.SegmentReader) (*smallReader, error) {
	file, err := os.Open(filepath.Join(f.dir, segment.FileName(info)))
	if err != nil {
		return nil, errors.Join(err, r.Close())
	}
	if tail, ok := r.(*segment.Writer); ok {
		return &smallReader{r, file, tail.OffsetForFrame}, nil
	}
	return &smallReader{r, file, func(index uint64) (uint32, error) {
		if index < max(info.BaseIndex, info.MinIndex) || index > info.MaxIndex {
			return 0, types.ErrNotFound
		}
		var b [4]byte // an element of the segment's index
		_, err := file.ReadAt(b[:], int64(info.IndexStart+4*(index-info.BaseIndex)))
		return binary.LittleEndian.Uint32(b[:]), err
	}}, nil
}

// GetLog implements types.SegmentReader.
func (r *smallReader) GetLog(index uint64) (*types.PooledBuffer, error) {
	if offset, err := r.offset(index); err == nil {
		b := make([]byte, smallRead)
		n, _ := r.file.ReadAt(b, int64(offset)) // the file may end earlier
		if end := frameHeaderSize + int64(binary.LittleEndian.Uint32(b[4:])); b[0] == entryFrame && end <= int64(n) {
			return &types.PooledBuffer{Bs: b[frameHeaderSize:end]}, nil
		}
	}
	return r.SegmentReader.GetLog(index)
}

// Close implements types.SegmentReader.
func (r *smallReader) Close() error { return errors.Join(r.file.Close(), r.SegmentReader.Close()) }

// smallTail is the last segment, with a smallReader.
type smallTail struct {
	types.SegmentWriter
	reader *smallReader
}

func (t smallTail) GetLog(index uint64) (*types.PooledBuffer, error) { return t.reader.GetLog(index) }
func (t smallTail) Close() error                                     { return t.reader.Close() }
