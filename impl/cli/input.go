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
		if b, err = io.ReadAll(c.Stdin); err != nil {
			return nil, fmt.Errorf("failed to read standard input: %w", err)
		}
	case strings.HasPrefix(argument, "@"):
		if b, err = os.ReadFile(argument[1:]); err != nil {
			return nil, fmt.Errorf("failed to read file: %w", err)
		}
	default:
		b = []byte(argument)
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
