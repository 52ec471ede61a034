package ui

import (
	"encoding/hex"
	"strings"
	"unicode/utf8"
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
	Editable  bool // submitting Text from a textarea gives the same value
}

func newValue(b []byte) value {
	s := string(b)
	if !utf8.ValidString(s) || strings.Contains(s, "\x00") {
		return value{Text: hex.Dump(b[:min(len(b), maxHexBytes)]), Size: len(b), Binary: true, Truncated: len(b) > maxHexBytes}
	}
	v := value{Text: visibleText(s), Size: len(b), CRLF: strings.Contains(s, "\r\n")}
	v.Editable = string(fromTextArea(v.Text, v.CRLF)) == s
	return v
}

// fromTextArea returns the value for a submitted text. Browsers submit every line break as CRLF.
func fromTextArea(text string, crlf bool) []byte {
	text = strings.ReplaceAll(text, "\r\n", "\n")
	if crlf {
		text = strings.ReplaceAll(text, "\n", "\r\n")
	}
	return []byte(text)
}
