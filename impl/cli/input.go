package cli

import (
	"fmt"
	"io"
	"os"
	"strings"

	"tribune/impl/text"
)

// input returns the value of an argument: "@FILE" stands for the content of a file, "-" for
// standard input.
func (c *call) input(argument string) (b []byte, err error) {
	switch {
	case argument == "-":
		b, err = io.ReadAll(c.Stdin)
	case strings.HasPrefix(argument, "@"):
		b, err = os.ReadFile(argument[1:])
	default:
		return []byte(argument), nil
	}
	if err != nil {
		return nil, fmt.Errorf("failed to read file: %w", err)
	}
	return b, nil
}

// textInput is like input, for text to be parsed. It returns UTF-8 without a byte order mark.
func (c *call) textInput(argument string) ([]byte, error) {
	b, err := c.input(argument)
	if err != nil {
		return nil, err
	}
	return text.Decode(b)
}
