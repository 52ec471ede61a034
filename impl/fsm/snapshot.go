package fsm

import (
	"bufio"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"

	"tribune/impl/base/pack"
	"tribune/impl/fsm/since"
	"tribune/impl/store"
	"tribune/impl/store/feature"
)

// A snapshot is the line snapshotHeader, with the number of its format, followed by the msgpack form
// of State.
const (
	snapshotHeader = "tribune state %d\n"
	newestFormat   = 3
)

const bufferSize = 64 << 10

type snapshot struct {
	tx     *store.Txn
	handle *codec.MsgpackHandle
}

// Persist implements raft.FSMSnapshot.
func (s *snapshot) Persist(sink raft.SnapshotSink) error {
	if err := dump(sink, s.tx, s.handle); err != nil {
		_ = sink.Cancel() // the first error is returned
		return err
	}
	return sink.Close()
}

// Release implements raft.FSMSnapshot.
func (s *snapshot) Release() {}

func dump(to io.Writer, tx *store.Txn, handle *codec.MsgpackHandle) error {
	s, err := Export(tx)
	if err == nil {
		s.Since, err = since.Export(tx)
	}
	if err == nil {
		err = s.encode(to, handle)
	}
	if err != nil {
		return fmt.Errorf("write the state: %w", err)
	}
	return nil
}

func (s *State) encode(to io.Writer, handle *codec.MsgpackHandle) error {
	w := bufio.NewWriterSize(to, bufferSize)
	if _, err := fmt.Fprintf(w, snapshotHeader, s.format()); err != nil {
		return err
	}
	if err := writeState(w, *s, pack.New(handle)); err != nil {
		return err
	}
	return w.Flush()
}

// ReadState decodes a snapshot that an FSM wrote for raft.
func ReadState(from io.Reader) (*State, error) { return decodeState(from, newHandle()) }

func decodeState(from io.Reader, handle *codec.MsgpackHandle) (*State, error) {
	r := bufio.NewReaderSize(from, bufferSize)
	header, err := r.ReadSlice('\n')
	if err != nil {
		return nil, fmt.Errorf("read the header: %w", err)
	}
	var format int
	if _, err := fmt.Sscanf(string(header), snapshotHeader, &format); err != nil || format < 1 || format > newestFormat {
		return nil, fmt.Errorf("unexpected header %.32q: not a snapshot, or one of a newer release", header)
	}
	s, err := readState(r, pack.New(handle))
	if err != nil {
		return nil, fmt.Errorf("decode the content: %w", err)
	}
	if s.Feature > feature.Newest {
		return nil, fmt.Errorf("the state uses feature %d of a newer release: this server must be upgraded", s.Feature)
	}
	return s, nil
}

// load fills an empty store. Lock-delays restart, since their elapsed time is unknown.
func (f *FSM) load(tx *store.Txn, from io.Reader) error {
	s, err := decodeState(from, f.handle)
	if err != nil {
		return err
	}
	if err := s.insert(tx); err != nil {
		return err
	}
	for _, record := range s.KV.Freed {
		f.setLockDelay(record.Key, record.Delay)
	}
	f.offset.Store(s.Restore.Last.Offset)
	return nil
}

// Digest returns the SHA-256 of the state without State.Since, in hexadecimal. It is equal on servers
// that have applied the same entries.
func (f *FSM) Digest() (string, error) {
	s, err := Export(f.store.Read())
	if err != nil {
		return "", err
	}
	h := sha256.New()
	if err := s.encode(h, f.handle); err != nil {
		return "", err
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}
