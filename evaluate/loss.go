package evaluate

import (
	"fmt"
	"strings"
	"time"

	"gonum.org/v1/gonum/stat"

	"tribune/evaluate/paper"
	"tribune/sim"
)

// lossyPool is a pool without failures on a network that loses packets.
type lossyPool struct {
	members int
	loss    float64
	alpha   int // α of the Lifeguard paper: memberlist's SuspicionMult
}

// defaultAlpha is memberlist's default SuspicionMult for a LAN. Consul and Tribune use it.
const defaultAlpha = 4

func (l lossyPool) name() string {
	return fmt.Sprintf("%d members, %.0f %% loss, suspicion mult %d", l.members, l.loss*100, l.alpha)
}

// run measures how often live members are declared dead, in incidents per member per hour.
func (l lossyPool) run(w *sim.World) (Series, error) {
	const duration = 3 * time.Minute
	p, reports, err := lifeguard(l.alpha).pool(w, l.members)
	if err != nil {
		return nil, err
	}
	addLoss(w, l.loss)
	time.Sleep(duration)
	reports.mu.Lock()
	defer reports.mu.Unlock()
	// Many members may report the same false positive, so count a member declared dead at most once per minute.
	incidents := map[string]bool{}
	for _, f := range reports.all {
		incidents[fmt.Sprint(f.failed, f.at/time.Minute)] = true
	}
	return Series{"incidents": {float64(len(incidents)) / float64(len(p)) / duration.Hours()}}, nil
}

func lossyPools(quick bool) (all []lossyPool) {
	if quick {
		for _, loss := range []float64{.10, .20, .30, .40, .50} {
			all = append(all, lossyPool{32, loss, defaultAlpha})
		}
		return all
	}
	for _, loss := range []float64{.10, .20, .30, .40, .50, .60} {
		all = append(all, lossyPool{32, loss, defaultAlpha}, lossyPool{100, loss, defaultAlpha},
			lossyPool{32, loss, 2 * defaultAlpha})
	}
	return all
}

// lossFinding gives the false positives at each rate of loss, in the pool that quick and full studies have in common.
func lossFinding(r *Results) string {
	const members = 32
	var rates []string
	for _, l := range lossyPools(r.Quick) {
		if l.members == members && l.alpha == defaultAlpha {
			incidents := stat.Mean(r.Each(l.name(), last("incidents")), nil)
			rates = append(rates, fmt.Sprintf("%.2f at %.0f %%", incidents, l.loss*100))
		}
	}
	return fmt.Sprintf("Under packet loss, the number of times that each of %d healthy members is declared dead in an hour is %s.",
		members, strings.Join(rates, ", "))
}

func lossClaims(r *Results) (claims []paper.Claim) {
	for _, l := range lossyPools(r.Quick) {
		if l.loss > .10 {
			continue
		}
		claims = append(claims, paper.Claim{
			Text: "live members declared dead, per member per hour", Of: l.name(), Kind: paper.Goal, Published: "about 0",
			Values: r.Each(l.name(), last("incidents")), Format: "%.2f", High: .2,
			Tolerance: "one incident in a pool of a hundred members within three minutes",
		})
	}
	return claims
}

func lossFigure(r *Results) paper.Figure {
	f := paper.Figure{
		Name: "detection-loss", Title: "Healthy members declared dead under packet loss", X: "packets lost (%)",
		Y:       "incidents per member per hour",
		Caption: "memberlist with all of Lifeguard.",
	}
	for i, kind := range []lossyPool{{members: 32, alpha: defaultAlpha}, {members: 100, alpha: defaultAlpha},
		{members: 32, alpha: 2 * defaultAlpha}} {
		l := paper.Line{Name: fmt.Sprintf("%d members, suspicion mult %d", kind.members, kind.alpha), Colour: i, Points: true}
		for _, c := range lossyPools(r.Quick) {
			if c.members == kind.members && c.alpha == kind.alpha {
				l.X = append(l.X, c.loss*100)
				l.Y = append(l.Y, stat.Mean(r.Each(c.name(), last("incidents")), nil))
			}
		}
		if len(l.X) > 0 {
			f.Lines = append(f.Lines, l)
		}
	}
	return f
}
