package text

import (
	"fmt"
	"strings"
)

// maxLineLength is the length in bytes at which Shorten cuts a line.
const maxLineLength = 600

// Shorten cuts a line that is too long to read, such as one with the whole response of a service.
func Shorten(line string) string {
	if len(line) <= maxLineLength {
		return line
	}
	return fmt.Sprintf("%s... (%d bytes more)", strings.ToValidUTF8(line[:maxLineLength], ""), len(line)-maxLineLength)
}
