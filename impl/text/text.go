// Package text decodes text in the encodings that common editors write, and suggests corrections for
// misspelled words and flags. It also formats counts and quotes words for the shell. Every text file that a user
// may have saved goes through Decode before it is parsed, or through DecodePEM if it holds keys or certificates.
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

// Decode returns text in UTF-8 without a byte order mark. It recognises UTF-16 by its byte order
// mark (Unicode Standard, section 23.8) or, since configuration files begin with an ASCII character, by the
// zero byte in that character. Any other input must be valid UTF-8, since other encodings cannot be identified.
func Decode(b []byte) ([]byte, error) {
	order := unicode.LittleEndian
	switch {
	case bytes.HasPrefix(b, []byte{0xEF, 0xBB, 0xBF}):
		return checkUTF8(b[3:])
	case bytes.HasPrefix(b, []byte{0xFF, 0xFE}):
	case bytes.HasPrefix(b, []byte{0xFE, 0xFF}):
		order = unicode.BigEndian
	case len(b) > 1 && b[0] == 0 && b[1] != 0:
		order = unicode.BigEndian
	case len(b) > 1 && b[0] != 0 && b[1] == 0:
	default:
		return checkUTF8(b)
	}
	decoded, _, err := transform.Bytes(unicode.UTF16(order, unicode.UseBOM).NewDecoder(), b)
	return decoded, err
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

// checkUTF8 returns a UTF-8 text unchanged, or an error that names the first invalid line.
func checkUTF8(b []byte) ([]byte, error) {
	for n, line := range bytes.Split(b, []byte("\n")) {
		if !utf8.Valid(line) {
			return nil, fmt.Errorf("line %d: invalid UTF-8: save the file as UTF-8", n+1)
		}
	}
	return b, nil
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
