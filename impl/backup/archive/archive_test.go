package archive_test

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"
	"testing"

	"tribune/impl/backup/archive"
)

const (
	testMeta  = `{"Version":1,"Index":7}`
	testState = "the state"
)

// makeTar returns a tar file with the given names and contents.
func makeTar(t *testing.T, files ...string) string {
	t.Helper()
	var b strings.Builder
	tw := tar.NewWriter(&b)
	for file := range slices.Chunk(files, 2) {
		if err := tw.WriteHeader(&tar.Header{Name: file[0], Size: int64(len(file[1]))}); err != nil {
			t.Fatal(err)
		}
		io.WriteString(tw, file[1])
	}
	tw.Close()
	return b.String()
}

func read(b []byte) (meta archive.Meta, state []byte, err error) {
	meta, err = archive.Stream(bytes.NewReader(b))(func(r io.Reader) error {
		state, err = io.ReadAll(r)
		return err
	})
	return meta, state, err
}

func TestStream(t *testing.T) {
	sums := func(format string) string {
		return fmt.Sprintf(format+format, sha256.Sum256([]byte(testMeta)), "meta.json",
			sha256.Sum256([]byte(testState)), "state.bin")
	}
	list := sums("%x  %s\n")
	valid := makeTar(t, "meta.json", testMeta, "state.bin", testState, "SHA256SUMS", list)
	var huge strings.Builder // only the header: the size must be rejected before the content is read
	tar.NewWriter(&huge).WriteHeader(&tar.Header{Name: "state.bin", Size: archive.MaxStateSize + 1})

	for _, tt := range []struct{ name, tar, wantErr string }{
		{"plain", valid, ""},
		{"padded", valid + strings.Repeat("\x00", 10240), ""},
		{"repacked by hand", makeTar(t, "./", "", "./SHA256SUMS", sums("%X *./%s\r\n"),
			"./state.bin", testState, "./meta.json", testMeta), ""},
		{"trailing data", valid + "x", "unexpected data after the end"},
		{"changed state", strings.Replace(valid, testState, "THE STATE", 1), `hash check failed for "state.bin"`},
		{"no hashes", makeTar(t, "meta.json", testMeta, "state.bin", testState), `list missing hash for "meta.json"`},
		{"no state", makeTar(t, "meta.json", testMeta, "SHA256SUMS", list), `file missing for "state.bin"`},
		{"two states", makeTar(t, "state.bin", "", "state.bin", ""), `unexpected file "state.bin"`},
		{"unknown file", makeTar(t, "photo.jpg", ""), `unexpected file "photo.jpg" in snapshot`},
		{"too large", huge.String(), "more than the limit"},
	} {
		var b bytes.Buffer
		zw := gzip.NewWriter(&b)
		io.WriteString(zw, tt.tar)
		zw.Close()
		meta, state, err := read(b.Bytes())
		if tt.wantErr == "" && (err != nil || meta.Index != 7 || string(state) != testState) {
			t.Errorf("%s: Stream() = index %d, state %q, error %v; want 7, %q, nil",
				tt.name, meta.Index, state, err, testState)
		}
		if !strings.Contains(fmt.Sprint(err), tt.wantErr) {
			t.Errorf("%s: Stream() error = %v, want an error containing %q", tt.name, err, tt.wantErr)
		}
	}
}

func TestCorruptionIsDetected(t *testing.T) {
	var b bytes.Buffer
	want := archive.Meta{Version: 1, Index: 7, Size: int64(len(testState))}
	if err := archive.Write(&b, want, func(w io.Writer) error {
		_, err := io.WriteString(w, testState)
		return err
	}); err != nil {
		t.Fatal(err)
	}
	if _, _, err := read(b.Bytes()); err != nil {
		t.Fatalf("reading the intact archive: %v", err)
	}
	for i := range b.Len() {
		if _, _, err := read(b.Bytes()[:i]); err == nil {
			t.Errorf("Stream(first %d of %d bytes) succeeded, want an error", i, b.Len())
		}
		changed := bytes.Clone(b.Bytes())
		changed[i] ^= 0x10
		// A few bytes, such as gzip's timestamp, have no effect on the content.
		if meta, state, err := read(changed); err == nil && (!reflect.DeepEqual(meta, want) || string(state) != testState) {
			t.Errorf("Stream(archive with byte %d changed) = %+v, %q; want an error or the original content", i, meta, state)
		}
	}
}
