package ui

import (
	"bytes"
	"encoding/hex"
	"strings"
	"unicode/utf8"

	"tribune/internal/text"
)

// maxHexBytes is how much of a binary value a page shows.
const maxHexBytes = 4096

// value is the value of a key, prepared for display.
type value struct {
	Text      string // a hex dump, if Binary
	Size      int
	Binary    bool
	Truncated bool
	CRLF      bool // the value is text, and at least one line ends in CRLF
	Editable  bool // a textarea with the value submits the same bytes
}

func isBinary(b []byte) bool { return !utf8.Valid(b) || bytes.IndexByte(b, 0) >= 0 }

func newValue(b []byte) value {
	if isBinary(b) {
		return value{Text: hex.Dump(b[:min(len(b), maxHexBytes)]), Size: len(b), Binary: true, Truncated: len(b) > maxHexBytes}
	}
	s := string(b)
	v := value{Text: visibleText(s), Size: len(b), CRLF: strings.Contains(s, "\r\n")}
	v.Editable = string(fromTextArea(fieldText(s), v.CRLF)) == s
	return v
}

// fromTextArea returns the value for a submitted text. Browsers submit every line break as CRLF.
func fromTextArea(s string, crlf bool) []byte {
	s = strings.ReplaceAll(s, "\r\n", "\n")
	if crlf {
		s = strings.ReplaceAll(s, "\n", "\r\n")
	}
	return []byte(s)
}

// fieldText returns a text as a form's field holds it: with LF for each line break, and without NUL, which HTML lacks.
func fieldText(s string) string {
	return strings.ReplaceAll(string(text.NormalizeNewlines([]byte(s))), "\x00", "\ufffd")
}

// visibleLines returns the lines of a textarea for display, with escapes for control characters.
func visibleLines(s string) string { return visibleText(fieldText(s)) }

// editedText returns the text to store for a textarea that showed stored. A text that the visitor left alone
// keeps every byte, also those that a browser cannot submit.
func editedText(stored, submitted string) string {
	if fieldText(submitted) == fieldText(stored) {
		return stored
	}
	return string(fromTextArea(submitted, strings.Contains(stored, "\r\n")))
}
