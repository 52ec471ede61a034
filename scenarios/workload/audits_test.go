package workload

import "tribune/scenarios/verdict"

func auditCanaries() map[string]func(*run) {
	audit := func(steps func(*auditor)) func(*run) {
		return func(r *run) {
			a := &auditor{shared: r.shared}
			steps(a)
			(&audits{shared: r.shared}).recordResult(a.err)
		}
	}
	return map[string]func(*run){
		"audit":           audit(func(a *auditor) { a.equal("tags", []string{"a"}, []string{"b"}) }),
		"audit, too late": audit(func(a *auditor) { a.within(0, "it ends", func() bool { return false }) }),
		"audit, too early": audit(func(a *auditor) {
			a.await(a.World.Now(), expectation{"it ends", second, minute, func() bool { return true }})
		}),
		"audit, unfinished": func(r *run) { (&audits{shared: r.shared, running: "grace"}).Settle(&verdict.Recovered{}) },
	}
}
