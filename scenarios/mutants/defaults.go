package mutants

// defaultMutants returns leaks and wrong results under the default settings. Release 0.12.0 had all but the last.
func defaultMutants() []Mutant {
	const (
		defaults = "steps-safe-defaults.yaml"
		reboot   = "steps-handlers-after-reboot.yaml"
	)
	return fromEdits([]edit{
		{
			"password-in-output", "health checks", defaults,
			"the output of an HTTP check has the password of its URL",
			"local/check/http.go", "redactURL(d.HTTP)", "d.HTTP",
		},
		{
			"failed-check-ignored", "health checks", defaults,
			"a saved check that cannot run is ignored, so its service counts as passing",
			"local/failed.go", "		s.insert(nil, s.newPlaceholder(f))\n", "",
		},
		{
			"cached-list-never-changes", "cache", defaults,
			"without Cache-Control, the cached list of services never gets a new service",
			"client/cache/age.go", "	if e.isDue() {\n", "	if false {\n",
		},
		{
			"peer-name-ignored", "catalog", defaults,
			"the deregistration of a peer's node removes the local node of that name",
			"httpapi/body.go", "			err = checkPeerName(object[key])\n", "",
		},
		{
			"handler-skipped-after-reboot", "watches", reboot,
			"a watch handler does not run after a reboot, so its output is missing until the data change",
			"local/watch/results.go", "if last.Boot.Differs(boot) {", "if false {",
		},
		{
			"restart-taken-for-reboot", "watches", reboot,
			"a watch handler runs again at each restart of its agent",
			"local/watch/results.go", "	last := r.seen[id]\n", "	last := r.seen[id]\n	last.Boot.ID = \"another\"\n",
		},
	})
}
