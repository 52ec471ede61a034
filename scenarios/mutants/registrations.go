package mutants

// registrationMutants returns bugs in how an agent keeps its own services and checks through outages and disk faults.
// Release 0.10.0 had all of them, and 0.14.0 the last four.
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
		{
			"spellings-are-two-services", "anti-entropy", "steps-spellings.yaml",
			"a service leaves the catalog when the letter case of its ID changes",
			"local/table.go", "return key(names.Fold(id))", "return key(id)",
		},
		{
			"copied-file-takes-check", "anti-entropy", "steps-shared-check-id.yaml",
			"of two services whose files share the ID of a check, the first passes without it",
			"local/owners.go", "		c.CheckID = id\n", "",
		},
		{
			"moved-check-keeps-status", "anti-entropy", "steps-shared-check-id.yaml",
			"a service inherits `passing` from another whose check had the same ID",
			"local/table.go", " && names.Equal(old.ServiceID, c.ServiceID)", "",
		},
		{
			"denied-check-left-out", "anti-entropy", "steps-check-token.yaml",
			"a service passes without a check whose own token is invalid",
			"local/push.go", "r.Check != nil && s.useServiceToken(&r)", "r.Check != nil && false",
		},
	})
}
