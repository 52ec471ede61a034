package focus

import (
	"time"

	"tribune/scenarios/spec"
	"tribune/scenarios/spec/faults"
	"tribune/sim/nemesis"
)

const repeatsName = "repeated-actions"

// repeats has an operator who does not give up. While the leader's links or disk are degraded, a command times out and may
// leave work behind in the leader, which the next command then meets. The damage may show only when that server leads again.
func repeats(s *storm) {
	s.nodes(3, s.count(0, 1))
	s.kv(2, 6, 3)
	s.Workload.Mix = map[string]int{"get": 25, "put": 60, "cas": 15} // so that an entry is soon under way
	if !s.oneIn(8) {
		s.Workload.ValueSize = s.count(1500, 3000) // no entry passes a link that drops large packets
	}
	kind := s.actionToRepeat()
	// Always the same server, so that at most one leaves the raft group. Transfers go on to new successors.
	action := spec.Fault{Kind: kind.Name, Target: pick(s, s.ServersOf(0)...), Retries: s.count(1, 2)}
	switch kind.Name {
	case faults.TransferLeader:
		action.Target = follower
		if !s.oneIn(8) { // a request that another agent forwards often hangs on the degraded link
			action.With = leader
		}
	case faults.Keyring:
		s.Agent.Encryption = spec.EncryptionRotating
	case faults.SnapshotRestore:
		s.begin(spec.Fault{Kind: faults.SnapshotSave, Target: anyOne, Retries: 3}, 0)
		s.wait(2 * second)
	}
	if s.oneIn(6) {
		action.Interrupt.Duration = s.between(100*ms, 2*second)
	}
	var length time.Duration
	if !kind.Instant {
		length = s.between(second, 3*second)
	}
	round := func(s *storm) { s.repeatAtWeakLeader(action, length) }
	s.play(3*second, round, round, round)
}

// actionToRepeat returns any of the operator's actions. Half of them are transfers of the leadership, which are what an
// operator tries first on a degraded leader.
func (s *storm) actionToRepeat() nemesis.Kind {
	wantsTransfer := s.oneIn(2)
	var actions []nemesis.Kind
	for _, k := range spec.Kinds() {
		if k.IsAction() && (k.Name == faults.TransferLeader) == wantsTransfer {
			actions = append(actions, k)
		}
	}
	return pick(s, actions...)
}

// repeatAtWeakLeader degrades the leader, and repeats an action of the given length meanwhile. Mostly it then deposes the
// leader, but leaves its process running: a restart would undo the damage.
func (s *storm) repeatAtWeakLeader(action spec.Fault, length time.Duration) {
	weakFor := s.between(7500*ms, 9500*ms) // raft gives up a request after 10 s
	end := s.now + weakFor
	// Heartbeats get through most of these, so the leader stays until it is overdue. Only gray lets them pass while it stops all entries.
	weakness := pick(s, "throttle", "loss", "slow-link", "disk-slow", "disk-stall")
	if !s.oneIn(3) {
		weakness = "gray"
	}
	s.begin(s.fault(weakness, leader), weakFor)
	if !s.oneIn(4) { // followers that are split cannot depose it
		s.begin(spec.Fault{Kind: "partition", Shape: "bridge", Target: leader, Port: "server"}, weakFor-1500*ms)
	}
	s.wait(s.between(800*ms, 1200*ms))
	for interval := s.between(2*second, 3*second); s.now < end-2*second; s.wait(interval) {
		s.begin(action, length)
	}
	s.now = end - s.between(300*ms, 1500*ms)
	if !s.oneIn(10) {
		// A leader that is cut off steps down while its requests still hang. A paused one may first get their responses.
		depose := s.isolate(leader)
		if s.oneIn(5) {
			depose = s.fault("pause", leader)
		}
		s.begin(depose, s.between(3*second, 4*second))
	}
	s.now = end + 2*second
}
