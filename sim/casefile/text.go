package casefile

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Text decodes a text file: UTF-8 or UTF-16, with or without a byte order mark, and with any line
// ends. It replaces special spaces, as copied from web pages, by plain ones. Invalid text is an
// error with its line number.
func Text(file []byte) (string, error) {
	text := string(file)
	if order := utf16Order(file); order != nil {
		text = decode16(file, order)
	}
	text = strings.NewReplacer(
		"\r\n", "\n", "\r", "\n",
		"\ufeff", "", "\u200b", "", // byte order mark, zero width space
		"\u00a0", " ", "\u2007", " ", "\u202f", " ", // no-break spaces
	).Replace(text)
	for i, line := range strings.Split(text, "\n") {
		switch {
		case !utf8.ValidString(line):
			return "", &lineError{
				i + 1, fmt.Sprintf("%q is not UTF-8; save the file as UTF-8", excerpt(strings.ToValidUTF8(line, "\ufffd"))),
			}
		case strings.ContainsRune(line, 0):
			return "", &lineError{i + 1, "there is a NUL character, as in a binary file; save the file as UTF-8 text"}
		}
	}
	return text, nil
}

// utf16Order returns the byte order of a UTF-16 file, or nil. Without a byte order mark the first
// character shows it, since that is ASCII in YAML and JSON (YAML 1.2.2, 5.2).
func utf16Order(file []byte) binary.ByteOrder {
	switch {
	case len(file) < 2 || len(file)%2 != 0:
		return nil
	case bytes.HasPrefix(file, []byte{0xff, 0xfe}), file[0] != 0 && file[1] == 0:
		return binary.LittleEndian
	case bytes.HasPrefix(file, []byte{0xfe, 0xff}), file[0] == 0 && file[1] != 0:
		return binary.BigEndian
	}
	return nil
}

func decode16(file []byte, order binary.ByteOrder) string {
	units := make([]uint16, len(file)/2)
	for i := range units {
		units[i] = order.Uint16(file[2*i:])
	}
	return string(utf16.Decode(units))
}

// excerpt returns the beginning of a line for a message.
func excerpt(line string) string {
	const limit = 60 // characters
	short := []rune(strings.TrimSpace(line))
	if len(short) <= limit {
		return string(short)
	}
	return string(short[:limit]) + "..."
}
