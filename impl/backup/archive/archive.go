// Package archive reads and writes the container of Consul's snapshots: a gzip-compressed tar file
// with meta.json, state.bin, and their hashes in SHA256SUMS. It streams the state in both directions
// and does not interpret it. Most error messages follow Consul's, since clients match on them.
package archive

import (
	"archive/tar"
	"bufio"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"time"

	"github.com/hashicorp/raft"
	"github.com/klauspost/compress/gzip"
)

// The files of an archive.
const (
	MetaFile  = "meta.json"
	StateFile = "state.bin"
	sumsFile  = "SHA256SUMS"
)

// MaxStateSize is the largest state, in uncompressed bytes, that Stream accepts.
const MaxStateSize = 16 << 30

// maxOtherSize limits each of the other files, and the padding after the last one.
const maxOtherSize = 1 << 20

// Meta is the content of meta.json.
type Meta = raft.SnapshotMeta

// Write writes an archive. The function state must write exactly meta.Size bytes.
func Write(w io.Writer, meta Meta, state func(io.Writer) error) error {
	buffered := bufio.NewWriterSize(w, 64<<10) // the compressor writes a few hundred bytes at a time
	zw, err := gzip.NewWriterLevel(buffered, gzip.BestSpeed)
	if err != nil {
		return err
	}
	tw := tar.NewWriter(zw)
	metaJSON, err := json.Marshal(meta)
	if err != nil {
		return err
	}
	metaSum, err := addBytes(tw, MetaFile, append(metaJSON, '\n'))
	if err != nil {
		return err
	}
	stateSum, err := add(tw, StateFile, meta.Size, state)
	if err != nil {
		return err
	}
	sums := fmt.Appendf(nil, "%x  %s\n%x  %s\n", metaSum, MetaFile, stateSum, StateFile)
	if _, err := addBytes(tw, sumsFile, sums); err != nil {
		return err
	}
	return cmp.Or(tw.Close(), zw.Close(), buffered.Flush())
}

// add adds a file and returns its hash.
func add(tw *tar.Writer, name string, size int64, content func(io.Writer) error) ([]byte, error) {
	sum := sha256.New()
	err := tw.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: size, ModTime: time.Now()})
	if err == nil {
		err = content(io.MultiWriter(tw, sum))
	}
	if err != nil {
		return nil, fmt.Errorf("write %s: %w", name, err)
	}
	return sum.Sum(nil), nil
}

func addBytes(tw *tar.Writer, name string, content []byte) ([]byte, error) {
	return add(tw, name, int64(len(content)), func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	})
}
