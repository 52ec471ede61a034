package mutants

// degradedMutants returns bugs that break one thing that applications use, or leak, while the leader still accepts writes.
func degradedMutants() []Mutant {
	const site = "site-server-stays-down.yaml"
	const refuse = "return errStopping()"
	const (
		read     = "	s.metrics.queries.Inc()"
		forward  = "	if s.Raft().Contact() > leaderOverdue {"
		wake     = "		replaced = isClosed(abandoned)"
		renew    = "	found, err := s.duties.RenewSession(r.ID)"
		register = "	if onlyNode(r) && c.Permissions.Enforcing() {"
	)
	return fromEdits([]edit{
		{
			"reads-need-all-servers", "raft", site,
			"the leader refuses its own clients' reads while gossip lists any server as failed",
			"server/read.go", read, ifServerFailed("if ended != nil && c.origin != fromFollower { "+refuse+" }") + read,
		},
		{
			"forwarding-needs-all-servers", "forwarding", site,
			"followers forward no write while gossip lists any server as failed",
			"server/forward.go", forward, ifServerFailed("if c.Query == nil { "+refuse+" }") + forward,
		},
		{
			"watches-need-all-servers", "blocking queries", site,
			"a blocking query returns a change only at the end of its wait while gossip lists any server as failed",
			"server/read.go", wake, ifServerFailed("<-waitCtx.Done()") + wake,
		},
		{
			"renewals-need-all-servers", "sessions", site,
			"the leader renews no session while gossip lists any server as failed",
			"server/session.go", renew, ifServerFailed("return api.List[api.Session]{}, errStopping()") + renew,
		},
		{
			"health-needs-all-servers", "anti-entropy", site,
			"the catalog takes no update of a check while gossip lists any server as failed",
			"server/catalog.go", register, ifServerFailed("return resp, errStopping()") + register,
		},
		{
			"halved-round-trips", "coordinates", "site-regions.yaml",
			"coordinates predict half of each round-trip time",
			"gossip/position/position.go", "	other := ad.active()", "	rtt /= 2\n	other := ad.active()",
		},
		{
			"inflated-round-trips", "coordinates", "site-regions.yaml",
			"coordinates predict a hundred times each round-trip time",
			"gossip/position/position.go", "	other := ad.active()", "	rtt *= 100\n	other := ad.active()",
		},
		{
			"goroutine-per-wake-up", "blocking queries", "default-timing.yaml",
			"a blocking query leaks a goroutine whenever it wakes",
			"server/read.go", wake, "		go func() { <-s.ctx.Done() }()\n" + wake,
		},
	})
}

// driftingFit has two parts, since either of them alone costs too little accuracy in a short run.
func driftingFit() Mutant {
	const name, area, scenario = "drifting-fit", "coordinates", "restarted-coordinates.yaml"
	return fromParts([]edit{
		{
			name, area, scenario,
			"fitted coordinates chase jitter and drift away from Vivaldi's, which a restarted agent then publishes among them",
			"gossip/position/fit.go", "minDamping + min(f.meanError, outlierResidual)", "minDamping",
		},
		{
			name + "-newcomer", area, scenario,
			"a restarted agent ignores that its peers use the fit",
			"gossip/position/position.go", "c.probes >= newcomerWarmUp &&", "c.probes >= warmUp &&",
		},
	})
}

// ifServerFailed returns code for a method of the server, which executes a statement if gossip lists a server as failed.
func ifServerFailed(statement string) string {
	return `
	for _, m := range s.Members() {
		if m.Tags["role"] == "consul" && m.Status == 4 { // failed
			` + statement + `
		}
	}
`
}
