package config

import (
	"encoding/json"
	"fmt"

	"tribune/impl/api"
)

// LoadServices returns the services defined in files and directories, which it reads as [Load]
// does. Other settings must parse, but are not used. A file with an unknown extension, such as a pipe,
// may hold HCL or JSON.
func LoadServices(names []string) ([]api.ServiceDefinition, error) {
	c := Default()
	l := commandLine{files: names}
	err := l.read(func(name string, text []byte) error {
		start := len(c.Services)
		if err := c.merge(name, text, formatOf(name) == "json" || json.Valid(text)); err != nil {
			return err
		}
		if err := validateServices(c.Services[start:]); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return c.Services, nil
}
