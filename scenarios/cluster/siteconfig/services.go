package siteconfig

import (
	"cmp"
	"time"

	"tribune/impl/api"
	"tribune/impl/config"
)

const (
	// checkTarget replaces the target of every check. It is the agent's own HTTP port, so the checks pass.
	checkTarget = "127.0.0.1:8500"
	// aliasInterval is the interval of the stand-in for an alias check, which has none.
	aliasInterval = time.Minute
	// servicePrefix keeps the operator's services apart from those of the simulated machines, such as web.
	servicePrefix = "site-"
)

// service is what remains of a service's definition. Tags and metadata do not, since they may hold credentials.
type service struct {
	ID     string  `json:"id,omitempty"`
	Name   string  `json:"name"`
	Port   int     `json:"port,omitempty"`
	Checks []check `json:"checks,omitempty"`
}

// check is the stand-in for a check of any kind.
type check struct {
	ID        string `json:"id,omitempty"`
	Name      string `json:"name,omitempty"`
	ServiceID string `json:"service_id,omitempty"`
	TCP       string `json:"tcp"`
	Interval  string `json:"interval"`
	Status    string `json:"status"`
}

func services(definitions []api.ServiceDefinition) []service {
	var all []service
	for _, d := range definitions {
		all = append(all, service{ID: d.ID, Name: d.Name, Port: d.Port, Checks: checks(d.Checks)})
	}
	return all
}

func checks(definitions []api.CheckDefinition) []check {
	var all []check
	for _, d := range definitions {
		all = append(all, check{
			ID:        d.CheckID,
			Name:      d.Name,
			ServiceID: d.ServiceID,
			TCP:       checkTarget,
			Interval:  cmp.Or(d.Interval, d.TTL, aliasInterval).String(),
			Status:    api.HealthPassing, // as on a site that has been running for longer than any interval
		})
	}
	return all
}

// prefixServices adds servicePrefix to the names and IDs of all services and checks.
func prefixServices(c *config.Config) {
	prefix := func(names ...*string) {
		for _, name := range names {
			if *name != "" {
				*name = servicePrefix + *name
			}
		}
	}
	prefixChecks := func(all []api.CheckDefinition) {
		for i := range all {
			prefix(&all[i].CheckID, &all[i].ServiceID)
		}
	}
	prefixChecks(c.Checks)
	for i := range c.Services {
		prefix(&c.Services[i].ID, &c.Services[i].Name)
		prefixChecks(c.Services[i].Checks)
	}
}
