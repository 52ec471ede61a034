package archive

import (
	"archive/tar"
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc64"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/hashicorp/raft"
	"github.com/klauspost/compress/gzip"

	"tribune/internal/text"
)

// A Source passes the state of a snapshot to consume, and returns the snapshot's metadata. An archive's
// checksums are verified after consume returns, so what it has read may be used only if the Source succeeds.
// A corrupt archive is reported in preference to an error from consume, since corruption may have caused that error.
type Source func(consume func(state io.Reader) error) (Meta, error)

// Stream returns the Source for the archive in r. The Source can be called only once.
func Stream(r io.Reader) Source {
	return func(consume func(io.Reader) error) (Meta, error) {
		zr, err := gzip.NewReader(r)
		if err != nil {
			return Meta{}, fmt.Errorf("failed to decompress snapshot: %w", err)
		}
		var consumeErr error
		meta, err := readTar(zr, func(state io.Reader) { consumeErr = consume(state) })
		if err != nil {
			return Meta{}, fmt.Errorf("failed to read snapshot file: %w", err)
		}
		return meta, consumeErr
	}
}

// File returns the Source for a file: an archive, or a state.bin beside its meta.json, as in the
// snapshot directories of a Consul server.
func File(f *os.File) Source {
	if filepath.Base(f.Name()) != StateFile {
		return Stream(f)
	}
	return func(consume func(io.Reader) error) (Meta, error) {
		name := filepath.Join(filepath.Dir(f.Name()), MetaFile)
		b, err := text.ReadFile(name)
		if err != nil {
			return Meta{}, err
		}
		var meta struct {
			Meta
			CRC []byte // missing if the files were unpacked from an archive
		}
		if err := json.Unmarshal(b, &meta); err != nil {
			return Meta{}, fmt.Errorf("parse %s: %w", name, err)
		}
		sum := crc64.New(crc64.MakeTable(crc64.ECMA))
		size, err := io.Copy(sum, f)
		if err != nil {
			return Meta{}, err
		}
		if size != meta.Size || meta.CRC != nil && !bytes.Equal(sum.Sum(nil), meta.CRC) {
			return Meta{}, fmt.Errorf("%s is damaged: its size or checksum differs from that in %s", f.Name(), MetaFile)
		}
		return meta.Meta, consume(io.NewSectionReader(f, 0, size))
	}
}

func readTar(r io.Reader, consume func(io.Reader)) (Meta, error) {
	var metaJSON, list bytes.Buffer
	files := map[string]struct {
		limit int64
		dst   io.Writer
	}{
		MetaFile:  {maxOtherSize, &metaJSON},
		StateFile: {MaxStateSize, io.Discard},
		sumsFile:  {maxOtherSize, &list},
	}
	sums := map[string]string{}
	for tr := tar.NewReader(r); ; {
		h, err := tr.Next()
		if err == io.EOF {
			break
		}
		if err != nil {
			return Meta{}, fmt.Errorf("failed reading snapshot: %w", err)
		}
		name := path.Clean(h.Name)
		file, known := files[name]
		switch {
		case !known && name != "." || sums[name] != "": // "tar -C DIR ." adds the directory itself
			return Meta{}, fmt.Errorf("unexpected file %q in snapshot", h.Name)
		case h.Size > file.limit:
			return Meta{}, fmt.Errorf("%s unpacks to %d bytes, more than the limit of %d", name, h.Size, file.limit)
		}
		sum := sha256.New()
		content := io.TeeReader(tr, sum)
		if name == StateFile {
			consume(content)
		}
		if _, err := io.Copy(cmp.Or(file.dst, io.Discard), content); err != nil {
			return Meta{}, fmt.Errorf("failed to read or write snapshot data: %w", err)
		}
		sums[name] = hex.EncodeToString(sum.Sum(nil))
	}
	if err := checkSums(list.Bytes(), sums); err != nil {
		return Meta{}, fmt.Errorf("failed checking integrity of snapshot: %w", err)
	}
	if err := checkPadding(r); err != nil {
		return Meta{}, err
	}
	var meta Meta
	plain, err := text.Decode(metaJSON.Bytes())
	if err == nil {
		err = json.Unmarshal(plain, &meta)
	}
	if err != nil {
		return Meta{}, fmt.Errorf("failed to decode snapshot metadata: %w", err)
	}
	if meta.Version > raft.SnapshotVersionMax {
		return Meta{}, fmt.Errorf("unsupported snapshot version %d", meta.Version)
	}
	return meta, nil
}

// checkSums compares the actual hashes of MetaFile and StateFile with a list in the format of sha256sum.
func checkSums(list []byte, actual map[string]string) error {
	list, err := text.Decode(list)
	if err != nil {
		return fmt.Errorf("%s: %w", sumsFile, err)
	}
	listed := map[string]string{}
	for line := range strings.Lines(string(list)) {
		if fields := strings.Fields(line); len(fields) == 2 {
			listed[path.Clean(strings.TrimPrefix(fields[1], "*"))] = fields[0]
		}
	}
	for _, name := range []string{MetaFile, StateFile} {
		switch {
		case actual[name] == "":
			return fmt.Errorf("file missing for %q", name)
		case listed[name] == "":
			return fmt.Errorf("list missing hash for %q", name)
		case !strings.EqualFold(listed[name], actual[name]):
			return fmt.Errorf("hash check failed for %q", name)
		}
	}
	return nil
}

// checkPadding returns an error unless the rest of r is at most maxOtherSize zero bytes, as the tar program
// appends them. Reading r to its end also verifies gzip's checksum.
func checkPadding(r io.Reader) error {
	rest, err := io.ReadAll(io.LimitReader(r, maxOtherSize+1))
	if err != nil {
		return err
	}
	if len(rest) > maxOtherSize || len(bytes.Trim(rest, "\x00")) > 0 {
		return errors.New("unexpected data after the end of the archive")
	}
	return nil
}
