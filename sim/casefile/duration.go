package casefile

import (
	"errors"
	"time"

	"github.com/goccy/go-yaml/ast"
)

// Duration is a duration with its unit, as written in Go: 300ms, 10s, 5m.
type Duration struct {
	time.Duration
}

var errUnit = errors.New("not a duration with a unit, such as 300ms, 10s or 5m")

// UnmarshalYAML reads a duration with its unit, including forms such as "10 S". A number other than 0 without a unit
// is an error, since 30 may mean seconds or milliseconds.
func (d *Duration) UnmarshalYAML(node ast.Node) error {
	switch node.(type) {
	case ast.MapNode, *ast.SequenceNode:
		return errUnit
	}
	v, err := ParseDuration(nodeText(node))
	if err != nil {
		return err
	}
	d.Duration = v
	return nil
}
