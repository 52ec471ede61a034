package gotest

import (
	"context"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// Coverage has the flags of go test for coverage.
type Coverage struct {
	Mode     string // set, count or atomic; "": no coverage
	Packages string // -coverpkg
	Profile  string // the file to write, if any
}

// buildFlags returns the flags for the go command. It resolves the patterns, since builds run in another directory, and
// leaves out the standard library, which the cover tool would read without its patches.
func (c Coverage) buildFlags(ctx context.Context, listFlags []string) ([]string, error) {
	if c.Mode == "" {
		return []string{"-cover=false"}, nil
	}
	flags := []string{"-covermode=" + c.Mode}
	if c.Packages == "" {
		return flags, nil
	}
	list := []string{"list", "-json=false", "-e", "-f={{if and .Dir (not .Standard)}}{{.ImportPath}}{{end}}"}
	out, err := goCommand(ctx, slices.Concat(list, listFlags, []string{"--"}, strings.Split(c.Packages, ","))...)
	if err != nil {
		return nil, fmt.Errorf("-coverpkg: %w", err)
	}
	paths := strings.Fields(string(out))
	if len(paths) == 0 {
		return nil, fmt.Errorf("-coverpkg %s matches no packages outside the standard library", c.Packages)
	}
	return append(flags, "-coverpkg="+strings.Join(paths, ",")), nil
}

// profile is the sum of coverage profiles. It is safe for concurrent use.
type profile struct {
	mu     sync.Mutex
	counts map[block]uint64
}

type block struct {
	position   string
	statements uint64
}

var blockLine = regexp.MustCompile(`^(.+) (\d+) (\d+)$`)

// add adds a profile in the format of go test.
func (p *profile) add(text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.counts == nil {
		p.counts = map[block]uint64{}
	}
	for line := range strings.SplitSeq(text, "\n") {
		if m := blockLine.FindStringSubmatch(line); m != nil {
			statements, _ := strconv.ParseUint(m[2], 10, 64) // both have 32 bits
			count, _ := strconv.ParseUint(m[3], 10, 64)
			p.counts[block{m[1], statements}] += count
		}
	}
}

// format returns the profile in the format of go test.
func (p *profile) format(mode string) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	var text strings.Builder
	fmt.Fprintf(&text, "mode: %s\n", mode)
	byPosition := func(a, b block) int { return strings.Compare(a.position, b.position) }
	for _, b := range slices.SortedFunc(maps.Keys(p.counts), byPosition) {
		count := p.counts[b]
		if mode == "set" {
			count = min(count, 1)
		}
		fmt.Fprintf(&text, "%s %d %d\n", b.position, b.statements, count)
	}
	return text.String()
}

// describe returns the share of covered statements as go test prints it; "" if there are none.
func (p *profile) describe(c Coverage) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	var all, covered uint64
	for b, count := range p.counts {
		all += b.statements
		if count > 0 {
			covered += b.statements
		}
	}
	if all == 0 {
		return ""
	}
	text := fmt.Sprintf("coverage: %.1f%% of statements", 100*float64(covered)/float64(all))
	if c.Packages != "" {
		text += " in " + strings.ReplaceAll(c.Packages, ",", ", ")
	}
	return text
}

// writeProfile writes the coverage of all packages so far, if the options ask for it.
func (s *Suite) writeProfile() error {
	c := s.o.Cover
	if c.Profile == "" {
		return nil
	}
	var all profile
	for _, p := range s.packages {
		all.add(p.coverage.format(c.Mode))
	}
	if err := os.WriteFile(c.Profile, []byte(all.format(c.Mode)), 0o666); err != nil {
		return fmt.Errorf("-coverprofile: %w", err)
	}
	return nil
}
