package harness

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"tribune/sim/simdisk"
)

// A powerLoss is all that a disk has lost in a power failure.
type powerLoss struct {
	At     time.Duration
	Node   string
	Losses simdisk.Losses
}

// recordLosses records what the power failure that has just hit a node has lost, beyond what its event says.
func (r *run) recordLosses(node string) {
	losses := r.world.Node(node).Disk().Losses()
	if !r.system.Disk.Ordered && slices.ContainsFunc(losses, simdisk.Loss.InDirectory) {
		r.result.LostNames = true
	}
	if len(losses) > simdisk.NamedLosses {
		r.result.Losses = append(r.result.Losses, powerLoss{At: r.world.Now(), Node: node, Losses: losses})
	}
}

// describeLosses lists the losses of the last power failures before the problem, where their events name only some.
func (r Result) describeLosses() string {
	at, known := r.problemTime()
	before := slices.DeleteFunc(slices.Clone(r.observed.Losses), func(l powerLoss) bool { return known && l.At > at })
	var b strings.Builder
	for _, l := range before[max(0, len(before)-maxKills):] {
		fmt.Fprintf(&b, "all that %s lost at %.3f s:\n", l.Node, l.At.Seconds())
		for _, loss := range l.Losses {
			fmt.Fprintf(&b, "  %s\n", loss.What)
		}
	}
	return b.String()
}
