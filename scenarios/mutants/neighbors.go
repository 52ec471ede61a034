package mutants

// neighborMutants returns bugs that act only while a watch handler, the target of a check or the token of a service misbehaves.
func neighborMutants() []Mutant {
	const (
		scenario = "neighbors.yaml"
		handle   = "	err := w.Handle(ctx, c, system.Command{Stdout: &out, Stderr: &out})\n"
		denied   = "	s.progress.record()\n	if denied {\n"
	)
	return fromEdits([]edit{
		{
			"handlers-take-turns", "watches", scenario,
			"the handlers of an agent's watches share a lock, so one that hangs holds up the others",
			"local/watch/engine.go", handle, "	e.results.mu.Lock()\n" + handle + "	e.results.mu.Unlock()\n",
		},
		{
			"failed-handler-forgotten", "watches", scenario,
			"the result of a handler that has failed is saved as handled, so a restart does not run it again",
			"local/watch/engine.go", "		handled = Seen{Index: e.results.last(id).Index}\n", "",
		},
		{
			"probe-ends-at-interval", "health checks", scenario,
			"a probe is given up after the check's interval, even if its timeout is longer",
			"local/check/check.go", "		timeout, scriptTimeout = d.Timeout, d.Timeout\n",
			"		timeout = min(d.Timeout, max(d.Interval, minInterval))\n		scriptTimeout = timeout\n",
		},
		{
			"denial-delays-others", "anti-entropy", scenario,
			"after a denied write, anti-entropy pauses for all services",
			"local/push.go", denied, denied + "		time.Sleep(5 * time.Second)\n",
		},
		{
			"check-token-not-saved", "anti-entropy", scenario,
			"a check is saved without its token, so after a restart the agent writes it with its own",
			"local/files.go", "return f.save(checksDir, d.CheckID, d) }", "d.Token = \"\"; return f.save(checksDir, d.CheckID, d) }",
		},
	})
}
