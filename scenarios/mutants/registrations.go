package mutants

// registrationMutants returns bugs in how an agent keeps its own services and checks through outages and disk faults.
// Release 0.10.0 had all of them.
func registrationMutants() []Mutant {
	return fromEdits([]edit{
		{
			"missing-container-warns", "anti-entropy", "steps-container-check.yaml",
			"the check of a container that is down is only a warning, so its service stays in DNS",
			"local/check/container.go", "res.status = api.HealthCritical", "res.status = api.HealthWarning",
		},
		{
			"hidden-removal-dropped", "anti-entropy", "steps-hidden-removal.yaml",
			"a deregistration during an outage is lost if the agent token may not read the service",
			"local/diff.go", "return s.offered && !foreign", "return false",
		},
		{
			"alias-needs-leader", "anti-entropy", "steps-alias-without-leader.yaml",
			"a time without a leader fails every alias of another node",
			"local/check/alias.go", "r.MaxStaleDuration = 0\n", "r.MaxStaleDuration = maxStaleness\n",
		},
		{
			"service-waits-for-full-sync", "anti-entropy", "steps-service-before-node.yaml",
			"the services of a new agent without a token appear only after a minute",
			"local/push.go", "s.awaitsNode = true", "s.awaitsNode = false",
		},
		{
			"replaced-registration-returns", "anti-entropy", "steps-file-replaces-saved.yaml",
			"a registration that a reload has replaced comes back at a later start",
			"local/load.go", "s.deleteOverridden(overriddenServices, overriddenChecks)", "s.deleteOverridden(nil, nil)",
		},
		{
			"start-without-unreadable-check", "anti-entropy", "unreadable-check.yaml",
			"after an I/O error in the file of a check, its service starts without it and counts as passing",
			"local/files.go", "errors.Is(err, syscall.EIO) {\n", "errors.Is(err, syscall.EIO) {\n			continue\n",
		},
		{
			"maintenance-needs-space", "anti-entropy", "steps-maintenance-on-full-disk.yaml",
			"a machine whose disk is full cannot be taken out of service",
			"local/maintenance.go", "		s.insert(nil, c)\n", "		if err == nil {\n			s.insert(nil, c)\n		}\n",
		},
	})
}
