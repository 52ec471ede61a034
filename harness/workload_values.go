package harness

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
)

// values generates unique values. A long value is a name that ends with +N, followed by N dots. The history has only
// the names.
type values struct{ maxSize int }

// maxValueSize is the limit of the field MaxValueSize.
const maxValueSize = 16 << 20

// newValues returns the values of a run. Most runs have short ones, which cost less.
func newValues(rng *rand.Rand, maxSize int) values { return values{pick(rng, 0, 0, maxSize)} }

// name returns the name of a value for a client's current operation. The values of one operation need different suffixes.
func (v values) name(c *Client, suffix string) string {
	name := fmt.Sprintf("%s-%d%s", c.Name, c.Operations, suffix)
	size := c.load.valueSize(v.maxSize)
	room := size - len(name) - len("+"+strconv.Itoa(size))
	if room <= 0 {
		return name
	}
	padding := 1 + c.Rand().IntN(room)
	c.padding += padding
	return fmt.Sprintf("%s+%d", name, padding)
}

// padded returns the value that has a name.
func padded(name string) string {
	_, count, _ := strings.Cut(name, "+")
	n, err := strconv.Atoi(count)
	if err != nil || n < 0 || n > maxValueSize {
		return name
	}
	return name + strings.Repeat(".", n)
}

// nameOf returns the name of a value. For a value that is damaged, it returns a short text that is no name.
func nameOf(value string) string {
	const maxName = 64
	name := strings.TrimRight(value, ".")
	if len(name) <= maxName && padded(name) == value {
		return name
	}
	return fmt.Sprintf("%.40q (%d bytes)", value, len(value))
}

var longPadding = regexp.MustCompile(`\.{100,}`)

// withoutPadding shortens the values in the text of an error, which may quote a whole request. err may be nil.
func withoutPadding(err error) error {
	if err == nil {
		return nil
	}
	return shortenedError{err}
}

type shortenedError struct{ err error }

func (e shortenedError) Error() string { return longPadding.ReplaceAllString(e.err.Error(), "...") }
func (e shortenedError) Unwrap() error { return e.err }
