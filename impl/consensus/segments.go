package consensus

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"

	"github.com/hashicorp/go-hclog"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"

	"tribune/impl/base/system"
)

// openLog opens or creates the log in an existing directory.
func openLog(dir string, segmentSize int, logger hclog.Logger) (*wal.WAL, error) {
	return wal.Open(dir,
		wal.WithMetaStore(&metaStore{}),
		wal.WithSegmentFiler(filer{segment.NewFiler(dir, vfs{}), dir}),
		wal.WithSegmentSize(segmentSize),
		wal.WithLogger(logger))
}

// filer opens segments that are sealed but lack an index. When raft-wal truncates the last segment,
// it marks the segment as sealed without writing an index, and refuses it at the next start. filer
// reads such a segment entry by entry.
type filer struct {
	*segment.Filer
	dir string
}

// Open implements types.SegmentFiler.
func (f filer) Open(info types.SegmentInfo) (types.SegmentReader, error) {
	if info.IndexStart == 0 {
		return f.RecoverTail(info)
	}
	r, err := f.Filer.Open(info)
	if err != nil {
		return nil, err
	}
	return f.openSmall(info, r)
}

// RecoverTail implements types.SegmentFiler.
func (f filer) RecoverTail(info types.SegmentInfo) (types.SegmentWriter, error) {
	w, err := f.Filer.RecoverTail(info)
	if err != nil {
		return nil, err
	}
	r, err := f.openSmall(info, w)
	if err != nil {
		return nil, err
	}
	return smallTail{w, r}, nil
}

// repair rewrites the last segment without the remains of an interrupted batch, and returns the result
// of scan. raft-wal leaves those remains in place, to be read as part of a later batch. repair also
// writes all complete batches once more. The process may have ended because a sync failed: the data
// may then exist only in the page cache, marked as clean, and another sync would not write it to the
// disk (Rebello et al., Can Applications Recover from fsync Failures?, 2020).
func repair(name string) (found batch, err error) {
	f, err := system.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return batch{}, err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	b, err := readWritten(f)
	if err != nil {
		return batch{}, fmt.Errorf("read %s: %w", name, err)
	}
	if found, err = scan(b); err != nil {
		return batch{}, fmt.Errorf("%s is corrupt: %w", name, err)
	}
	clear(b[found.end:])
	if _, err := f.WriteAt(b, 0); err != nil {
		return batch{}, err
	}
	if err := f.Sync(); err != nil {
		return batch{}, err
	}
	// The process may have ended before the first sync of a new segment.
	return found, system.SyncDir(filepath.Dir(name))
}

// readWritten returns the content of a segment, which is preallocated, without the 64 KiB chunks at its end that
// hold only zeros.
func readWritten(f *os.File) ([]byte, error) {
	const chunkSize = 64 << 10
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	end := info.Size()
	buffer := make([]byte, min(info.Size(), chunkSize))
	for end > 0 {
		begin := (end - 1) / chunkSize * chunkSize
		chunk := buffer[:end-begin]
		if err := readAt(f, chunk, begin); err != nil {
			return nil, err
		}
		if bytes.Count(chunk, []byte{0}) < len(chunk) {
			break
		}
		end = begin
	}
	b := make([]byte, end)
	return b, readAt(f, b, 0)
}

// readAt fills b from a file, starting at an offset.
func readAt(f *os.File, b []byte, offset int64) error {
	_, err := io.ReadFull(io.NewSectionReader(f, offset, int64(len(b))), b)
	return err
}

// The format of a segment (raft-wal, README, "Segment Files"): a header, then frames. A frame
// is a header and as many bytes as the header says, padded to a multiple of eight. A commit frame
// ends a batch; in place of a length it holds the CRC-32C of all data since the previous commit
// frame.
const (
	segmentHeaderSize = 32 // bytes
	frameHeaderSize   = 8  // bytes
	entryFrame        = 1
	indexFrame        = 2
	commitFrame       = 3
)

// batch is a sequence of frames that ends with a commit frame. scan merges consecutive batches into one.
type batch struct {
	end        int    // offset of the first byte after the batch
	entries    uint64 // number of entry frames
	indexStart uint64 // start of the segment's index if it is sealed, else 0
}

// readBatch reads the batch whose frames begin at offset; its checksum includes the bytes from
// start on. It returns false if the batch is incomplete or its checksum does not match.
func readBatch(b []byte, start, offset int) (batch, bool) {
	var found batch
	for offset+frameHeaderSize <= len(b) {
		size := int(binary.LittleEndian.Uint32(b[offset+4:]))
		switch b[offset] {
		case entryFrame:
			found.entries++
		case indexFrame:
			found.indexStart = uint64(offset + frameHeaderSize)
		case commitFrame:
			found.end = offset + frameHeaderSize
			return found, crc32.Checksum(b[start:offset], castagnoli()) == uint32(size)
		default:
			return batch{}, false
		}
		offset += frameHeaderSize + (size+frameHeaderSize-1)/frameHeaderSize*frameHeaderSize
	}
	return batch{}, false
}

// scan reads a segment and returns its complete batches, merged into one. Each batch is durable before the
// next one begins, so a crash can interrupt only the last. If valid entries follow an incomplete batch, scan
// reports corruption. Corruption of the last batch looks the same as a crash.
func scan(b []byte) (batch, error) {
	var complete batch
	b = b[:min(len(b), len(bytes.TrimRight(b, "\x00"))+frameHeaderSize)] // a checksum may end in zeros
	for offset := segmentHeaderSize; ; offset = complete.end {
		next, ok := readBatch(b, complete.end, offset)
		if !ok {
			break
		}
		complete = batch{next.end, complete.entries + next.entries, next.indexStart}
	}
	for offset := max(complete.end, segmentHeaderSize); offset+frameHeaderSize <= len(b); offset += frameHeaderSize {
		if later, ok := readBatch(b, offset, offset); ok && later.entries > 0 {
			return batch{}, fmt.Errorf("unreadable data at byte %d, with valid data after it that ends at byte %d",
				complete.end, later.end)
		}
	}
	return complete, nil
}
