package simnet

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"tribune/netmodel"
	"tribune/sim/detrt"
)

// Protocol is a packet's transport protocol.
type Protocol uint8

// The protocols.
const (
	TCP Protocol = iota + 1
	UDP
)

func (p Protocol) String() string {
	if p == UDP {
		return "udp"
	}
	return "tcp"
}

// Packet describes a datagram or TCP segment to rules. It may be larger than the MTU.
type Packet struct {
	From, To         string // hosts
	Protocol         Protocol
	FromPort, ToPort uint16
	Size             int // bytes, with headers

	fromAcceptor bool // a segment that the accepting end of its connection sends
}

// wirePackets estimates the number of fragments or packets into which a real link would split p.
func (p *Packet) wirePackets() int { return (p.Size + mtu - 1) / mtu }

// Match selects packets for a rule; nil selects all.
type Match func(*Packet) bool

// Rule changes the delivery of packets between different hosts.
type Rule struct {
	// Name identifies the rule in the trace, and its random streams.
	Name string
	// Match selects packets.
	Match Match
	// Each marks a per-packet rule: one that decides for each packet on the wire. Matching streams then send
	// MTU-sized segments instead of larger ones, whose packets would all share one decision.
	Each bool
	// Start is called once for each link direction, at its first matching packet, and returns its Decide function.
	Start func() Decide
	// OnEffect, if not nil, is called for each packet that the rule drops, delays or copies. It must neither block nor use
	// the network.
	OnEffect func()

	// delays marks a rule that can add to the latency of its links; see Delays.
	delays bool
	// rejects marks a rule whose TCP packets get a reset when they arrive; see Reject.
	rejects bool
	// flows, if not nil, narrows Match; see OnFlows.
	flows func(Flow) bool
	// dropsAll, if not nil, reports whether the rule drops every matching packet at a time; see Cuts.
	dropsAll func(now time.Duration) bool
	// harm, if not nil, returns the size of the rule's effect on a stream; see Impairments.Harm.
	harm func() Harm
}

// Decide returns the verdict on a packet: Pass, Drop, Delay or Copy. The generator belongs to this
// rule on this link direction; now is the world's virtual time, without any node's clock skew.
type Decide func(p *Packet, now time.Duration, r *rand.Rand) Verdict

// Verdict is the effect of a rule on a packet.
type Verdict struct {
	lost      bool
	delay     time.Duration
	copies    []time.Duration
	droppedBy string
}

func (v Verdict) hasEffect() bool { return v.lost || v.delay > 0 || len(v.copies) > 0 }

// Pass delivers the packet unchanged.
func Pass() Verdict { return Verdict{} }

// Drop discards the packet.
func Drop() Verdict { return Verdict{lost: true} }

// Delay delivers the packet later by d.
func Delay(d time.Duration) Verdict { return Verdict{delay: d} }

// Copy delivers a second copy of the packet, d after the first.
func Copy(d time.Duration) Verdict { return Verdict{copies: []time.Duration{d}} }

// installedRule is a rule that was added to the network.
type installedRule struct{ Rule }

func (r *installedRule) matches(p *Packet) bool {
	return r.matchesInAnyFlow(p) && (r.flows == nil || r.flows(p.Flow()))
}

func (r *installedRule) matchesInAnyFlow(p *Packet) bool { return r.Match == nil || r.Match(p) }

// ruleState is the state of a rule on one link.
type ruleState struct {
	decide Decide
	rng    *rand.Rand
}

// applyRules combines the verdicts of all matching rules. The first rule that drops the packet is
// named as the cause; delays and copies add up. Every matching rule runs, even for a dropped
// packet, so that the random numbers that it consumes do not depend on other rules.
func (l *link) applyRules(n *Network, p *Packet, now time.Duration) Verdict {
	var sum Verdict
	for _, r := range n.rules {
		v := l.applyRule(n, r, p, now)
		if r.OnEffect != nil && v.hasEffect() {
			r.OnEffect()
		}
		if v.lost && !sum.lost {
			sum.lost = true
			sum.droppedBy = r.Name
		}
		sum.delay += v.delay
		sum.copies = append(sum.copies, v.copies...)
	}
	return sum
}

// applyRule returns the verdict of a rule, which is Pass if the rule does not match.
func (l *link) applyRule(n *Network, r *installedRule, p *Packet, now time.Duration) Verdict {
	defer r.abortOnPanic(p)
	if !r.matches(p) {
		return Pass()
	}
	rs := l.rules[r]
	if rs == nil {
		rs = &ruleState{r.Start(), generator(n.seed, r.rngName(l))}
		if l.rules == nil {
			l.rules = map[*installedRule]*ruleState{}
		}
		l.rules[r] = rs
	}
	return rs.decide(p, now, rs.rng)
}

// abortOnPanic, a deferred function, ends the run if the rule panics. Rules may run on a goroutine of the sending node.
func (r *installedRule) abortOnPanic(p *Packet) {
	if value := recover(); value != nil {
		detrt.Abort(fmt.Sprintf("the network rule %s for a packet from %s to %s", r.Name, p.From, p.To), value)
	}
}

func stateless(d Decide) func() Decide { return func() Decide { return d } }

// cut returns a rule that drops all matching packets at the times for which isDown is true.
func cut(name string, m Match, isDown func(now time.Duration) bool) Rule {
	decide := func(_ *Packet, now time.Duration, _ *rand.Rand) Verdict {
		if isDown(now) {
			return Drop()
		}
		return Pass()
	}
	return Rule{Name: name, Match: m, Start: stateless(decide), dropsAll: isDown}
}

// Block drops all matching packets.
func Block(name string, m Match) Rule {
	return cut(name, m, func(time.Duration) bool { return true })
}

// Flap drops matching packets for the duration down at the start of every period. The first period begins at
// since, a virtual time that must not be in the future.
func Flap(name string, m Match, since, down, period time.Duration) Rule {
	return cut(name, m, func(now time.Duration) bool { return (now-since)%period < down })
}

// Lose drops packets according to a loss model. A fragmented datagram is lost if any fragment is.
func Lose(name string, m Match, loss netmodel.Loss) Rule {
	total := func(time.Duration) bool { return loss == netmodel.Bernoulli(1) }
	var harm func() Harm // unknown for bursts
	if p, isIndependent := loss.(netmodel.Bernoulli); isIndependent {
		harm = constant(Harm{Loss: float64(p)})
	}
	return Rule{Name: name, Match: m, Each: true, dropsAll: total, harm: harm, Start: func() Decide {
		chain := loss.Start()
		return func(p *Packet, _ time.Duration, r *rand.Rand) Verdict {
			v := Pass()
			for range p.wirePackets() {
				if chain.Lost(r) {
					v = Drop()
				}
			}
			return v
		}
	}}
}

// Slow adds latency.
func Slow(name string, m Match, extra netmodel.Dist) Rule {
	return Rule{
		Name:   name,
		Match:  m,
		delays: true,
		harm:   sync.OnceValue(func() Harm { return Harm{Delay: longDelay(extra)} }),
		Start:  stateless(func(_ *Packet, _ time.Duration, r *rand.Rand) Verdict { return Delay(extra.Draw(r)) }),
	}
}

// Duplicate delivers packets twice with probability p, the copy up to spread later. A fragmented
// datagram is duplicated only if all fragments are. Streams drop the copies, as TCP does.
func Duplicate(name string, m Match, p float64, spread time.Duration) Rule {
	return Rule{Name: name, Match: m, Each: true, harm: constant(Harm{}), Start: stateless(func(pkt *Packet, _ time.Duration,
		r *rand.Rand) Verdict {
		duplicated := true
		delay := time.Duration(0)
		for range pkt.wirePackets() {
			duplicated = r.Float64() < p && duplicated
			delay = max(delay, time.Duration(r.Float64()*float64(spread)))
		}
		if duplicated {
			return Copy(delay)
		}
		return Pass()
	})}
}

// Reorder delays packets with probability p by up to spread, so that later ones overtake them. A
// fragmented datagram has the delay of its slowest fragment. Streams restore the order, as TCP does.
func Reorder(name string, m Match, p float64, spread time.Duration) Rule {
	var harm Harm
	if p > 0 {
		harm.Delay = spread
	}
	return Rule{Name: name, Match: m, Each: true, delays: p > 0, harm: constant(harm), Start: stateless(func(pkt *Packet, _ time.Duration,
		r *rand.Rand) Verdict {
		var delay time.Duration
		for range pkt.wirePackets() {
			late := r.Float64() < p
			extra := time.Duration(r.Float64() * float64(spread))
			if late {
				delay = max(delay, extra)
			}
		}
		return Delay(delay)
	})}
}

// Gray drops packets above limit bytes. Small ones, such as heartbeats and probes, pass, so that
// failure detectors see no fault (gray failure).
func Gray(name string, m Match, limit int) Rule {
	return Rule{Name: name, Match: m, Start: stateless(func(p *Packet, _ time.Duration, _ *rand.Rand) Verdict {
		if p.Size > limit {
			return Drop()
		}
		return Pass()
	})}
}

// Throttle limits each link direction to a bandwidth in bits per second. Packets wait in a queue, and are lost when it
// is full, as on a link with this Bandwidth in its model.
func Throttle(name string, m Match, bandwidth int64) Rule {
	return Rule{Name: name, Match: m, Each: true, delays: true, harm: constant(Harm{Bandwidth: bandwidth}), Start: func() Decide {
		var queue bottleneck
		return func(p *Packet, now time.Duration, _ *rand.Rand) Verdict {
			wait, full := queue.enqueue(p.Size, bandwidth, now, 0)
			if full {
				return Drop()
			}
			return Delay(wait)
		}
	}}
}
