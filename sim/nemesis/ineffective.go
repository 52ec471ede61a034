package nemesis

import (
	"tribune/sim"
	"tribune/sim/simdisk"
	"tribune/sim/simnet"
)

// An injection can change nothing, like a partition of nodes that never talk. A kind for which that is possible has
// Kind.noEffect, and calls markEffective by the end of each injection that has changed something.

// Values of Kind.noEffect that several kinds share.
const (
	noPacket  = "no packet was affected"
	noProcess = "its target was down"
)

// whyNoEffect returns FaultRecord.NoEffect for an injection of f that has changed nothing.
func (k Kind) whyNoEffect(f Fault) string {
	if k.noEffectOf != nil {
		return k.noEffectOf(f)
	}
	return k.noEffect
}

func (n *Nemesis) markEffective(s Injection) { n.effective[s.name()] = true }

// addRules adds the rules of an injection to the network. It is effective if they affect a packet.
func (n *Nemesis) addRules(s Injection, rules ...simnet.Rule) (end func()) {
	affected := false // guarded by the network's lock until the rules are removed
	var removes []func()
	for _, r := range rules {
		r.OnEffect = func() { affected = true }
		removes = append(removes, n.world.Net().Add(r))
	}
	return func() {
		for _, remove := range removes {
			remove()
		}
		if affected {
			n.markEffective(s)
		}
	}
}

// onProcesses is onEach for a kind that is effective if a node has a process meanwhile, or gets one when the fault ends.
func onProcesses(begin nodeFault) func(*Nemesis, Injection, []string) func() {
	return onEach(func(n *Nemesis, s Injection, node *sim.Node) func() {
		wasRunning := node.Running()
		starts := node.Starts()
		end := begin(n, s, node)
		return func() {
			end()
			if wasRunning || node.Starts() > starts {
				n.markEffective(s)
			}
		}
	})
}

// onDisks is onEach for a kind that is effective if a count of a node's disk rises meanwhile.
func onDisks(count func(simdisk.Activity) int, begin nodeFault) func(*Nemesis, Injection, []string) func() {
	return onEach(func(n *Nemesis, s Injection, node *sim.Node) func() {
		before := count(node.Disk().Activity())
		end := begin(n, s, node)
		return func() {
			if count(node.Disk().Activity()) > before {
				n.markEffective(s)
			}
			end()
		}
	})
}

func diskOperations(a simdisk.Activity) int { return a.Operations }
func diskSyncs(a simdisk.Activity) int      { return a.Syncs }
func diskFailures(a simdisk.Activity) int   { return a.Failures }

// whyIneffective returns FaultRecord.NoEffect of a fault's last injection, or "" if any of them was effective.
func (n *Nemesis) whyIneffective(id string) string {
	reason := ""
	for i, record := range n.log {
		if n.faultIDs[i] != id {
			continue
		}
		if record.NoEffect == "" {
			return ""
		}
		reason = record.NoEffect
	}
	return reason
}
