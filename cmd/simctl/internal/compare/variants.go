package compare

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"tribune/sim/casefile"
)

const (
	maxVariants = 32   // the columns of a comparison
	maxTrials   = 1000 // the variants of a grid, or those that are compared with an earlier release
)

// A Variant is a scenario file with one value for each setting.
type Variant struct {
	Name     string // what distinguishes it from the others
	File     string
	Settings []casefile.Setting

	// Row and Column place it in a Grid. The last key with several values gives the column, and all else that varies the row.
	// Row is empty if only one thing varies.
	Row, Column string
}

// Variants returns each file with each combination of values. The value of a setting lists its alternatives,
// separated by commas.
func Variants(files []string, settings []casefile.Setting) ([]Variant, error) {
	all := combine(files, settings, maxTrials)
	if len(all) < 2 {
		return nil, errors.New("give two scenario files, or one and several values, as in -set agent.raft_multiplier=1,5, " +
			"or an earlier release with -from, or -failures")
	}
	limit := maxVariants
	if all[0].Row != "" {
		limit = maxTrials
	}
	return atMost(limit, all)
}

// SiteVariants is like Variants, for the columns of a table of failures.
func SiteVariants(files []string, settings []casefile.Setting) ([]Variant, error) {
	all := combine(files, settings, maxVariants)
	if len(all) == 0 {
		return nil, errors.New("give the file of a site, such as site-zone-outage")
	}
	return atMost(maxVariants, all)
}

func atMost(limit int, all []Variant) ([]Variant, error) {
	if len(all) > limit {
		return nil, fmt.Errorf("the files and values make more than %d variants; compare fewer at a time", limit)
	}
	return all, nil
}

// TrialVariants is like Variants, for variants that are each compared with an earlier release.
func TrialVariants(files []string, settings []casefile.Setting) ([]Variant, error) {
	all := combine(files, settings, maxTrials)
	if len(all) == 0 {
		return nil, errors.New("give at least one scenario file, such as scenarios/site-zone-outage.yaml")
	}
	if len(files) == 1 { // its name would be left out
		for i, v := range all {
			all[i].Name = strings.TrimSpace(filepath.Base(v.File) + " " + v.Name)
		}
	}
	return atMost(maxTrials, all)
}

// combine returns each file with each combination of values. It stops early once there are more than limit.
func combine(files []string, settings []casefile.Setting, limit int) []Variant {
	var all []Variant
	for _, file := range files[:min(len(files), limit+1)] {
		v := Variant{File: file}
		if len(files) > 1 {
			v.Name = shortFile(file, files)
		}
		all = append(all, v)
	}
	for _, s := range settings {
		if len(all) > limit {
			break
		}
		all = vary(all, s, shortKey(s.Key, settings))
	}
	return all
}

// vary returns each variant with each alternative of a setting, which their names call label.
func vary(variants []Variant, s casefile.Setting, label string) []Variant {
	var all []Variant
	values := alternatives(s.Value)
	for _, parent := range variants {
		for _, value := range values {
			v := parent
			v.Settings = append(slices.Clone(v.Settings), casefile.Setting{Key: s.Key, Value: value})
			if len(values) > 1 {
				v.Row = parent.Name
				v.Column = label + "=" + value
				v.Name = strings.TrimSpace(v.Row + " " + v.Column)
			}
			all = append(all, v)
		}
	}
	return all
}

// shortFile returns the name of a file without its directory, unless another file has that name too.
func shortFile(file string, files []string) string {
	for _, other := range files {
		if other != file && filepath.Base(other) == filepath.Base(file) {
			return file
		}
	}
	return filepath.Base(file)
}

// shortKey returns the last part of a key, or the whole key if another one ends alike.
func shortKey(key string, settings []casefile.Setting) string {
	last := key[strings.LastIndex(key, ".")+1:]
	for _, s := range settings {
		if s.Key != key && strings.HasSuffix(s.Key, last) {
			return key
		}
	}
	return last
}

// alternatives splits a list of YAML values at the commas outside brackets and quotation marks.
func alternatives(list string) []string {
	var (
		values  []string
		start   int
		depth   int
		quote   rune // the open quotation mark
		escaped bool
	)
	for i, r := range list {
		switch {
		case escaped:
			escaped = false
		case quote != 0:
			escaped = quote == '"' && r == '\\'
			if r == quote {
				quote = 0
			}
		case r == '"' || r == '\'':
			quote = r
		case r == '[' || r == '{':
			depth++
		case r == ']' || r == '}':
			depth--
		case r == ',' && depth == 0:
			values = append(values, strings.TrimSpace(list[start:i]))
			start = i + 1
		}
	}
	return append(values, strings.TrimSpace(list[start:]))
}
