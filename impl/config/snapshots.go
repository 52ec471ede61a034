package config

import (
	"errors"
	"fmt"
	"time"
)

// Snapshots holds the settings of a server's scheduled snapshots.
type Snapshots struct {
	Interval time.Duration // 0: none are taken
	Keep     int           // number of snapshots to retain
	Path     string        // empty: "backups" in the data directory
}

func snapshotSettings() []setting {
	return []setting{
		{"snapshots.interval", "", "for servers: time between scheduled snapshots (backups), 1s or more; 0: none",
			func(c *Config) any { return &c.Snapshots.Interval }},
		{"snapshots.keep", "", "number of scheduled snapshots that a server keeps",
			func(c *Config) any { return &c.Snapshots.Keep }},
		{"snapshots.path", "", "directory of scheduled snapshots; default: backups in data_dir",
			func(c *Config) any { return &c.Snapshots.Path }},
	}
}

func (c *Config) validateSnapshots() error {
	switch s := c.Snapshots; {
	case s.Interval == 0 && s.Path != "" && !c.explicit["snapshots.interval"]:
		return errors.New(
			`snapshots.path: no snapshots are taken without an interval: set snapshots.interval, for example to "1h"`)
	case s.Interval == 0:
	case s.Interval < time.Second:
		return fmt.Errorf("snapshots.interval: %v is less than 1s", s.Interval)
	case s.Keep < 1:
		return fmt.Errorf("snapshots.keep: %d is less than 1", s.Keep)
	case !c.Server:
		return errors.New("snapshots.interval: only servers take snapshots; move the setting to their configuration")
	}
	return nil
}
