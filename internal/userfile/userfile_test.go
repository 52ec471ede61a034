package userfile

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
)

func TestLimitIsExact(t *testing.T) {
	const limit = 1 << 20
	for _, c := range []struct {
		name         string
		size, length int64 // as the file system reports it, and as it is read
		wantRefusal  bool
	}{
		{"empty", 0, 0, false},
		{"file at the limit", limit, limit, false},
		{"pipe at the limit", 0, limit, false},
		{"file that has grown", 10, limit, false},
		{"file over the limit", limit + 1, limit + 1, true},
		{"pipe over the limit", 0, limit + 1, true},
		{"file that has grown over the limit", 10, 3 * limit, true},
	} {
		content := bytes.Repeat([]byte("x"), int(c.length))
		r := bytes.NewReader(content)
		got, err := read(r, "input", c.size, limit)
		if (err != nil) != c.wantRefusal || err == nil && !bytes.Equal(got, content) {
			t.Errorf("read(%s) = %d bytes, %v; want %d bytes, or a refusal: %t", c.name, len(got), err, c.length, c.wantRefusal)
		}
		if consumed := c.length - int64(r.Len()); consumed > limit+1 {
			t.Errorf("read(%s) consumed %d bytes, want at most %d", c.name, consumed, limit+1)
		}
	}
}

func TestReadLarge(t *testing.T) {
	isList := func(head []byte) bool { return head[0] == '[' }
	for _, c := range []struct {
		head    string
		size    int64
		wantErr string
	}{
		{"x", 1, ""},
		{"x", headSize + 1, ""},
		{"[", MaxSize + 1, ""},
		{"x", MaxSize + 1, "input does not begin like a list, and is larger than the limit of 128 MiB"},
		{"[", MaxLargeSize + 1, "input is larger than the limit of 32 GiB"},
	} {
		got, err := ReadLarge(sparseFile(t, c.head, c.size), "input", "a list", isList)
		isWhole := err == nil && int64(len(got)) == c.size && got[0] == c.head[0]
		isRefused := err != nil && strings.HasPrefix(err.Error(), c.wantErr)
		if c.wantErr == "" && !isWhole || c.wantErr != "" && !isRefused {
			t.Errorf("ReadLarge(%q, %d bytes) = %d bytes, %v; want all, or the error %q", c.head, c.size, len(got), err, c.wantErr)
		}
	}
}

func TestReadErrorsAreReturned(t *testing.T) {
	broken := errors.New("broken")
	for _, length := range []int{0, 2 * headSize} {
		r := io.MultiReader(bytes.NewReader(make([]byte, length)), iotest.ErrReader(broken))
		if _, err := ReadLarge(r, "input", "a list", func([]byte) bool { return true }); !errors.Is(err, broken) {
			t.Errorf("ReadLarge() with a failure after %d bytes = %v, want %v", length, err, broken)
		}
	}
}

// sparseFile returns an open file of a size, which has zeros after head.
func sparseFile(t *testing.T, head string, size int64) *os.File {
	t.Helper()
	f, err := os.Create(filepath.Join(t.TempDir(), "input"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() })
	_, err = f.WriteAt([]byte(head), 0)
	if err := errors.Join(err, f.Truncate(size)); err != nil {
		t.Fatal(err)
	}
	return f
}
