package config

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"

	"tribune/impl/api"
	"tribune/impl/text"
)

// LoadServices returns the services defined in files and directories, which it reads as [Load]
// does. Other settings must parse, but are not used. A file with an unknown extension, such as a pipe,
// may hold HCL or JSON.
func LoadServices(names []string) ([]api.ServiceDefinition, error) {
	return loadServices(names, validateServices)
}

// LoadServiceIDs is like [LoadServices], but requires of a service only an ID, or a name that serves as one.
func LoadServiceIDs(names []string) ([]string, error) {
	var ids []string
	_, err := loadServices(names, func(services []api.ServiceDefinition) error {
		for _, s := range services {
			if s.ID == "" && s.Name == "" {
				return errors.New("a service has neither an id nor a name")
			}
			ids = append(ids, cmp.Or(s.ID, s.Name))
		}
		return nil
	})
	return ids, err
}

// loadServices calls check with the services of each file.
func loadServices(names []string, check func([]api.ServiceDefinition) error) ([]api.ServiceDefinition, error) {
	c := Default()
	l := commandLine{files: names}
	err := l.read(func(name string, data []byte) error {
		start := len(c.Services)
		plain, _ := text.Decode(data) // merge reports the error
		if err := c.merge(name, data, formatOf(name) == "json" || json.Valid(plain)); err != nil {
			return err
		}
		if err := check(c.Services[start:]); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return c.Services, nil
}
