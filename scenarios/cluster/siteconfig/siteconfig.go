// Package siteconfig turns an operator's configuration files into settings for simulated agents.
//
// [Read] runs on the real machine, where it only parses: it expands no template, resolves no name, and opens no file
// that a setting names. Its result has no secrets, so it can be part of reports. [Load] makes an agent's configuration
// from that result. [Obstacle] and [UnusedIn] judge the settings in the light of the whole scenario.
package siteconfig

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"tribune/impl/config"
	"tribune/sim/casefile"
)

// Role is the kind of agent that settings are for.
type Role bool

// The roles.
const (
	Server Role = true
	Client Role = false
)

// Settings are the settings of one role, fit for a simulation.
type Settings struct {
	Values   casefile.JSON // a configuration file
	Replaced []string      // the keys whose values were replaced or omitted
	Ignored  []string      // the keys that have no effect in the agent
}

// Read merges sources with the agent's loader; later ones win. Each is empty, a map of settings, the path of a file or
// directory relative to dir, or a list of those.
func Read(role Role, dir string, sources ...casefile.JSON) (Settings, error) {
	c := config.Default()
	c.Server = bool(role)
	if err := merge(c, dir, sources); err != nil {
		return Settings{}, err
	}
	if c.Server != bool(role) {
		return Settings{}, fmt.Errorf("it has server = %t, so it is meant for the other kind of agent", c.Server)
	}
	return simulated(c), nil
}

func merge(c *config.Config, dir string, sources []casefile.JSON) error {
	for _, source := range sources {
		var (
			path string
			list []casefile.JSON
			err  error
		)
		switch {
		case source == "":
		case source[0] == '{':
			err = mergeInline(c, source)
		case source.Decode(&list) == nil:
			err = merge(c, dir, list)
		case source.Decode(&path) == nil && path != "":
			err = mergePath(c, dir, path)
		default:
			err = fmt.Errorf("%s is neither the path of a file or directory, nor a map of settings", source)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// mergeInline removes the line numbers from errors, since they are not those of the scenario file.
func mergeInline(c *config.Config, settings casefile.JSON) error {
	if err := c.Merge([]byte(settings), true); err != nil {
		return errors.New(strings.ReplaceAll(err.Error(), "line 1: ", ""))
	}
	return nil
}

func mergePath(c *config.Config, dir, path string) error {
	if !filepath.IsAbs(path) {
		path = filepath.Join(dir, path)
	}
	info, err := os.Stat(path)
	if err != nil {
		return fmt.Errorf("%w (paths are relative to the scenario file)", err)
	}
	hasFormat := slices.Contains([]string{".hcl", ".json"}, strings.ToLower(filepath.Ext(path)))
	if !info.IsDir() && !(info.Mode().IsRegular() && hasFormat) {
		return fmt.Errorf("%s is neither a directory nor a file whose name ends in .hcl or .json", path)
	}
	return c.MergeFiles(path)
}

// Load returns the validated configuration with the Values of Settings.
func Load(role Role, values casefile.JSON) (*config.Config, error) {
	return LoadOnto(config.Default(), role, values)
}

// LoadOnto is like Load, but takes the defaults from c, which it changes and returns.
func LoadOnto(c *config.Config, role Role, values casefile.JSON) (*config.Config, error) {
	c.Server = bool(role)
	c.DataDir = "/data"
	if err := mergeInline(c, values); err != nil {
		return nil, err
	}
	if err := c.Finish(); err != nil {
		return nil, err
	}
	prefixServices(c)
	return c, nil
}
