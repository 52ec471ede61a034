package harness

import (
	"errors"
	"fmt"

	"tribune/internal/userfile"
	"tribune/sim/casefile"
	"tribune/sim/nemesis"
)

// origin is the file of a case; the zero value for a case that is not from a file.
type origin struct {
	file  string
	lines casefile.Lines
}

// caseError is an error in a case, with the path of the invalid value, such as faults[0].kind.
type caseError struct {
	error
	path string
}

// Unwrap returns the error without its path.
func (e *caseError) Unwrap() error { return e.error }

// withPath adds a path to an error, which may be nil.
func withPath(path string, err error) error {
	if err == nil {
		return nil
	}
	return &caseError{err, path}
}

// Load reads a case from a file. A later error about a value in the case names the file and, if known, the line.
func Load(file string) (Case, error) {
	c := Case{verbatim: true}
	b, err := userfile.ReadFile(file)
	if err == nil {
		c.origin.file = file
		var source casefile.Source
		source, err = casefile.Options{TakesKey: nemesis.Topology{}.TakesKey}.Read(file, b, &c)
		c.origin.lines = source.Lines
	}
	return c, err
}

// wrap prefixes a caseError of a loaded case with the file and, if known, the line. It prefixes any other error
// with the system and seed.
func (c Case) wrap(err error) error {
	var e *caseError
	if c.origin.file == "" || !errors.As(err, &e) {
		return fmt.Errorf("%s, seed %d: %w", c.System, c.Seed, err)
	}
	if line := c.origin.lines.Of(e.path); line > 0 {
		return fmt.Errorf("%s:%d: %w", c.origin.file, line, err)
	}
	return fmt.Errorf("%s: %w", c.origin.file, err)
}
