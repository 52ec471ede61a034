// Package text decodes text in the encodings that common editors write, and suggests corrections for
// misspelled words and flags. It also formats counts, shortens lines and quotes words for the shell. Every text file
// that a user may have saved goes through Decode before it is parsed, or through DecodePEM if it holds keys or certificates.
package text

import (
	"bytes"
	"fmt"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"tribune/internal/userfile"
)

// Decode returns text in UTF-8 without a byte order mark. The input is UTF-8, or UTF-16 with a byte order mark
// (Unicode Standard, section 23.8). Other encodings cannot be identified, so invalid UTF-8 is an error. So is a NUL
// character, which is the sign of a binary file, or of UTF-16 without a mark.
func Decode(b []byte) ([]byte, error) {
	if HasBOM(b) { // other input needs no copy
		var err error
		if b, _, err = transform.Bytes(unicode.BOMOverride(transform.Nop), b); err != nil {
			return nil, err
		}
	}
	if err := checkUTF8(b); err != nil {
		return nil, err
	}
	return b, nil
}

// ReadFile returns the content of a file, decoded by [Decode]. It refuses a file of over 128 MiB.
func ReadFile(name string) ([]byte, error) {
	b, err := userfile.ReadFile(name)
	if err != nil {
		return nil, err
	}
	if b, err = Decode(b); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return b, nil
}

// DecodePEM returns PEM text in the form that package pem reads: without byte order marks or indentation, and with LF
// line ends. Unlike Decode, it accepts concatenated files of different encodings, and any bytes outside the blocks.
func DecodePEM(b []byte) []byte {
	const begin, dashes = "-----BEGIN ", "-----"
	// PEM is ASCII, so dropping zero bytes decodes UTF-16. In JSON, the mark of UTF-16 has become U+FFFD.
	s := strings.NewReplacer("\x00", "", "\ufeff", "", "\xff\xfe", "", "\xfe\xff", "", "\ufffd", "").Replace(string(b))
	s = strings.ReplaceAll(s, dashes+begin, dashes+"\n"+begin) // a file may lack its final line end
	lines := bytes.Split(NormalizeNewlines([]byte(s)), []byte("\n"))
	for i, line := range lines {
		lines[i] = bytes.TrimSpace(line)
	}
	return bytes.Join(lines, []byte("\n"))
}

// checkUTF8 returns an error that names the first line with invalid UTF-8 or a NUL character, if there is one.
func checkUTF8(b []byte) error {
	number := 0
	for line := range bytes.Lines(b) {
		number++
		switch {
		case !utf8.Valid(line):
			return fmt.Errorf("line %d: invalid UTF-8: save the file as UTF-8", number)
		case bytes.IndexByte(line, 0) >= 0:
			return fmt.Errorf("line %d: NUL character: save the file as UTF-8 text", number)
		}
	}
	return nil
}

// HasBOM reports whether b begins with a UTF-8 or UTF-16 byte order mark.
func HasBOM(b []byte) bool {
	for _, mark := range []string{"\xEF\xBB\xBF", "\xFF\xFE", "\xFE\xFF"} {
		if bytes.HasPrefix(b, []byte(mark)) {
			return true
		}
	}
	return false
}

// NormalizeNewlines replaces CRLF and CR line ends with LF.
func NormalizeNewlines(b []byte) []byte {
	b = bytes.ReplaceAll(b, []byte("\r\n"), []byte("\n"))
	return bytes.ReplaceAll(b, []byte("\r"), []byte("\n"))
}
