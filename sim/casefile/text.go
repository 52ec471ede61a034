package casefile

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"tribune/internal/text"
)

// Text decodes a text file: UTF-8, or UTF-16 with a byte order mark, with any line
// endings. It replaces no-break spaces, as copied from web pages, by plain ones, and removes zero-width
// spaces. Invalid UTF-8 or a NUL character is an error with its line number.
func Text(file []byte) (string, error) {
	// A file that cannot be decoded, or whose length is odd and so cannot be UTF-16, is treated as UTF-8.
	// The loop below names the first invalid line.
	if decoded, err := text.Decode(file); err == nil && len(file)%2 == 0 {
		file = decoded
	}
	content := strings.NewReplacer(
		"\ufeff", "", "\u200b", "", // byte order mark, zero width space
		"\u00a0", " ", "\u2007", " ", "\u202f", " ", // no-break spaces
	).Replace(string(text.NormalizeNewlines(file)))
	for i, line := range strings.Split(content, "\n") {
		switch {
		case !utf8.ValidString(line):
			return "", &lineError{
				i + 1, fmt.Sprintf("%q is not UTF-8; save the file as UTF-8", excerpt(strings.ToValidUTF8(line, "\ufffd"))),
			}
		case strings.ContainsRune(line, 0):
			return "", &lineError{i + 1, "there is a NUL character, as in a binary file; save the file as UTF-8 text"}
		}
	}
	return content, nil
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
