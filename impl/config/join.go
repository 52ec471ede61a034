package config

import (
	"errors"
	"fmt"

	"tribune/impl/internal/discover"
)

// validateJoin checks the syntax of the entries of retry_join that name a program.
func (c *Config) validateJoin() error {
	var errs []error
	for i, entry := range c.Join.Retry {
		if !discover.Is(entry) {
			continue
		}
		if _, err := discover.Parse(entry); err != nil {
			errs = append(errs, fmt.Errorf("retry_join: entry %d: %w", i+1, err))
		}
	}
	return errors.Join(errs...)
}

// expandJoin is expand for an entry of retry_join or retry_join_wan. An entry that names a program is no template.
// A missing program causes only a warning: the agent may know its cluster from an earlier start, and it looks for the
// program again at each attempt.
func (c *Config) expandJoin(key, entry string) ([]string, error) {
	if !discover.Is(entry) {
		return c.expand(key, entry)
	}
	source, err := discover.Parse(entry)
	if err != nil {
		return nil, err
	}
	if err := source.Check(); err != nil {
		c.Warnings = append(c.Warnings, fmt.Sprintf("%s: %v", key, err))
	}
	return []string{entry}, nil
}
