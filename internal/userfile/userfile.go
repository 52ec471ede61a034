// Package userfile reads a file or a stream that a user has named into memory, up to a limit. So a wrong name, such as
// that of a disk image or /dev/zero, gives an error before it exhausts the memory. docs/reference/limits.md states the limits.
//
// The files that a program writes for itself need no limit.
package userfile

import (
	"bytes"
	"fmt"
	"io"
	"os"
)

const (
	// MaxSize limits an input, in bytes. The largest that can be valid is a value of 32 MiB in base64 and UTF-16: 86 MiB.
	MaxSize = 128 << 20
	// MaxLargeSize limits an input that grows with the user's data. It is twice the largest state of a snapshot.
	MaxLargeSize int64 = 32 << 30

	headSize = 4 << 10 // the bytes by which ReadLarge recognizes an input
)

// ReadFile is like [os.ReadFile], but refuses more than MaxSize bytes.
func ReadFile(name string) ([]byte, error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // read-only
	return Read(f, name)
}

// Read is like [io.ReadAll], but refuses more than MaxSize bytes. The refusal calls the input name.
func Read(r io.Reader, name string) ([]byte, error) {
	return read(r, name, knownSize(r), MaxSize)
}

// ReadLarge is like [Read], for a kind of input that grows with the user's data, such as "an export". If recognize
// accepts its first bytes, the limit is MaxLargeSize. That limit alone would stop no wrong input in time.
func ReadLarge(r io.Reader, name, kind string, recognize func(head []byte) bool) ([]byte, error) {
	size := knownSize(r)
	head, err := io.ReadAll(io.LimitReader(r, headSize))
	if err != nil {
		return nil, err
	}
	if len(head) < headSize {
		return head, nil // at a terminal, another read would wait for a second end of file
	}
	all := io.MultiReader(bytes.NewReader(head), r)
	if recognize(head) {
		return read(all, name, size, MaxLargeSize)
	}
	return read(all, fmt.Sprintf("%s does not begin like %s, and", name, kind), size, MaxSize)
}

// knownSize returns the size of r if it is a regular file, and otherwise 0.
func knownSize(r io.Reader) int64 {
	f, ok := r.(*os.File)
	if !ok {
		return 0
	}
	info, err := f.Stat()
	if err != nil || !info.Mode().IsRegular() {
		return 0
	}
	return info.Size()
}

// read returns the content of r, which may be longer than size: pipes and the files of /proc report none.
func read(r io.Reader, subject string, size, limit int64) ([]byte, error) {
	if size > limit {
		return nil, tooLarge(subject, limit)
	}
	content, err := readAll(io.LimitReader(r, limit+1), size)
	if err != nil {
		return nil, err
	}
	if int64(len(content)) > limit {
		return nil, tooLarge(subject, limit)
	}
	return content, nil
}

// readAll is like io.ReadAll, but needs half its memory if the size is known.
func readAll(r io.Reader, size int64) ([]byte, error) {
	if size == 0 {
		return io.ReadAll(r)
	}
	content := bytes.NewBuffer(make([]byte, 0, size+bytes.MinRead))
	_, err := content.ReadFrom(r)
	return content.Bytes(), err
}

func tooLarge(subject string, limit int64) error {
	amount := fmt.Sprintf("%d MiB", limit>>20)
	if limit >= 1<<30 {
		amount = fmt.Sprintf("%d GiB", limit>>30)
	}
	return fmt.Errorf("%s is larger than the limit of %s: check that it is the intended input, or split it", subject, amount)
}
