// Package golist runs go list, and decodes its output.
package golist

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
)

// Packages runs go list in dir, and returns one P for each package. The arguments must include -json with the
// fields of P.
func Packages[P any](ctx context.Context, dir string, args ...string) ([]P, error) {
	// To list a main package, the go command may ask git, which refuses a clone of another user.
	cmd := exec.CommandContext(ctx, "go", append([]string{"list", "-buildvcs=false"}, args...)...)
	cmd.Dir = dir
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w\n%s", err, bytes.TrimSpace(stderr.Bytes()))
	}

	var packages []P
	for d := json.NewDecoder(bytes.NewReader(out)); d.More(); {
		var p P
		if err := d.Decode(&p); err != nil {
			return nil, fmt.Errorf("go list: %w", err)
		}
		packages = append(packages, p)
	}
	return packages, nil
}
