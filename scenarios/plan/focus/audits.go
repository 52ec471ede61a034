package focus

import (
	"time"

	"tribune/scenarios/spec"
	"tribune/scenarios/workload"
)

// audits makes the storm run audits, and lets a clock jump while they run: nothing that they measure may depend on
// the time of day. The fault phase ends with the last audit.
func (s *storm) audits(clock string, names ...string) {
	s.kv(1, 0.2, 1)
	s.Workload.Audits = names
	s.Recovery.Brief = true
	var total time.Duration
	for _, a := range workload.Audits() {
		if s.HasAudit(a.Name) {
			total += a.MaxDuration
		}
	}
	const jumps = 3
	for i := range time.Duration(jumps) {
		s.now = workload.AuditStart + i*total/(jumps+1) + s.between(second, total/(jumps+1))
		s.jumpClock(clock, s.between(minute, 15*minute))
	}
	s.now = workload.AuditStart + total
}

func agentAudits(s *storm) {
	s.nodes(1, 1)
	s.audits("a1", "registrations", "event-filters", spec.AuditAgentPermissions, spec.AuditEqualQueries, "anti-entropy",
		"outages", "force-leave")
}

func leaderAudits(s *storm) {
	s.nodes(3, 0)
	s.Agent.SnapshotThreshold, s.Agent.TrailingLogs = s.count(25, 40), 20
	s.audits(all, "connections", "sessions", "members", "absent-nodes", spec.AuditExternalServices, "compaction",
		"large-values")
}

func restoreAudits(s *storm) {
	s.nodes(1, 0)
	s.audits(all, "tombstones", "restored-locks", "grace")
}

func translation(s *storm) {
	s.datacenters(1, 1)
	s.audits(all, spec.AuditTranslation)
}
