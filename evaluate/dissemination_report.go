package evaluate

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"

	"gonum.org/v1/gonum/stat"

	"tribune/evaluate/paper"
	"tribune/netmodel/epidemic"
)

// memberlist's default gossip settings for a LAN.
const (
	gossipNodes    = 3
	gossipInterval = .2 // seconds
	retransmitMult = 4
	probeInterval  = 1. // seconds
	indirectChecks = 3
)

func disseminationStudy() Study {
	return Study{Name: "dissemination", Title: "Dissemination of events", Cases: disseminationCases,
		Report: reportDissemination}
}

func reportDissemination(r *Results) paper.Section {
	s := paper.Section{
		Method: []string{
			"A member fires a serf user event; each member that receives it forwards it with memberlist's gossip: " +
				"every 0.2 s to 3 random members, each message a limited number of times. We measure the time until " +
				"a fraction of the live members has received it. An event that does not reach this fraction is left " +
				"out of the mean. With loss or dead members, the fraction of members reached is a separate claim.",
			"Members have the tags of a client agent, events have 200 bytes, and packets at most 1,400. memberlist fills a " +
				"packet with the failure detector's messages first. In the cases marked Tribune, each member also runs the " +
				"agent's code that gossips the queue of events in packets of its own. That code forwards a new event at once, " +
				"without waiting for the next 0.2 s, so it can reach half of the members in milliseconds. " +
				"The other cases measure the libraries.",
			"The libraries are compared with two models. The exact one (netmodel/epidemic) simulates the same messages " +
				"without a network: gossip, and the probes of the failure detector, which also carry events. serf's " +
				"documentation has a convergence simulator, which is a logistic curve.",
			"serf needs about a kilobyte for each member that a member knows. So pools of more than 1,000 members run " +
				"memberlist without serf, and forward events through the same queue. If members of such a pool die or lose " +
				"packets, it runs without a failure detector, whose suspicions would take too much memory. In the full " +
				"evaluation, pools of 1,000 members show the effects of leaving out serf and the failure detector.",
		},
		Limits: []string{"The network's median latency is 0.25 ms one way. With a latency near the gossip " +
			"interval, events take longer."},
	}
	var all []comparison
	for _, d := range disseminations(r.Quick) {
		all = append(all, comparison{d, r, d.predict()})
	}
	s.Findings = findings(all)
	for _, c := range all {
		switch {
		case c.tribune:
			s.Claims = append(s.Claims, c.goals()...)
		case !c.hasSerfCounterpart():
			s.Claims = append(s.Claims, c.claims()...)
		}
	}
	s.Claims = append(s.Claims, relayClaim(all))
	s.Claims = append(s.Claims, epidemicClaims()...)
	s.Figures = []paper.Figure{curveFigure(all), faultFigure(all, lossPlot()), faultFigure(all, failurePlot())}
	if !r.Quick {
		s.Figures = append(s.Figures, sizeFigure(all))
	}
	s.Figures = append(s.Figures, epidemicFigure())
	s.Tables = []paper.Table{disseminationTable(all)}
	return s
}

// findings describes the smallest and the largest pool, and the libraries beside Tribune in the pools of the plots.
func findings(all []comparison) []string {
	first, largest := all[0], all[0]
	for _, c := range all {
		if c.loss == 0 && c.failed == 0 && !c.tribune && c.members > largest.members {
			largest = c
		}
	}
	texts := []string{fmt.Sprintf("Without faults and with the libraries alone, in a pool of %d members %s. In one of %d, %s.",
		first.members, first.outcome(), largest.members, largest.outcome())}
	for _, plot := range []faultPlot{lossPlot(), failurePlot()} {
		library, tribune := plot.cases(all)
		texts = append(texts, fmt.Sprintf("With %d members and %s, %s with the libraries alone. With Tribune, %s.",
			tribune.members, plot.fault, library.outcome(), tribune.outcome()))
	}
	return texts
}

// outcome says how many events reached 99 % of the members, and how soon.
func (c comparison) outcome() string {
	times := c.measured("99")
	text := fmt.Sprintf("%d of %d events reach 99 %%", len(times), c.events())
	if len(times) == 0 {
		return text
	}
	return text + fmt.Sprintf(" (in %.2f s on average, and %.2f s at most)", stat.Mean(times, nil), slices.Max(times))
}

// comparison is a case with its measurement and its model.
type comparison struct {
	dissemination
	results *Results
	model   Series
}

// predict returns the series that the model epidemic.Gossip predicts for this case.
func (d dissemination) predict() Series {
	g := epidemic.Gossip{
		Members: d.members, Fanout: gossipNodes, Limit: epidemic.Limit(d.multiplier(), d.members),
		Loss: d.loss, Failed: d.dead(), Probes: gossipInterval / probeInterval, Helpers: indirectChecks,
	}
	if d.noProbes {
		g.Probes = 0
	}
	r := rand.New(rand.NewPCG(uint64(d.members), 1))
	events := make([][]float64, max(100, 100_000/d.members))
	for i := range events {
		events[i] = g.Run(r)
		for k := range events[i] {
			events[i][k] *= gossipInterval
		}
	}
	return summarize(events, d.members-d.dead())
}

// formulaTime returns the time to reach a fraction of the members, according to serf's simulator.
func (d dissemination) formulaTime(fraction float64) float64 {
	return float64(epidemic.ConvergenceRound(d.members, gossipNodes, d.loss, d.failed, fraction)) * gossipInterval
}

// measured returns the values of a series, pooled over all seeds and events.
func (c comparison) measured(series string) []float64 { return c.results.Pooled(c.name(), series) }

// bySeed returns the mean of a series in each seed. Intervals need these: the events of one run are not independent.
func (c comparison) bySeed(series string) []float64 { return c.results.means(c.name(), series) }

// events returns the number of events that were fired, over all seeds.
func (c comparison) events() int { return eventCount * len(c.results.All(c.name())) }

// spreadGoal is the time, in seconds, within which Tribune aims to deliver an event to 99 % of the members.
const spreadGoal = 2

// goals returns the claims about a case with Tribune's code.
func (c comparison) goals() []paper.Claim {
	goals := []paper.Claim{{
		Text: "fraction of members that an event reaches", Of: c.name(), Kind: paper.Goal, Published: "1",
		Values: c.results.Each(c.name(), last("reached")), Format: "%.4f", Low: fullCoverage, High: 1,
		Tolerance: "gossip misses a few members by chance",
	}}
	if c.members-c.dead() < 100 { // 99 % are all, so one member that is missed by chance would decide the next claim
		return goals
	}
	shareInTime := func(run Series) float64 {
		inTime := 0
		for _, took := range run["99"] {
			if took <= spreadGoal {
				inTime++
			}
		}
		return float64(inTime) / eventCount
	}
	return append(goals, paper.Claim{
		Text: fmt.Sprintf("fraction of events that reach 99 %% within %d s", spreadGoal), Of: c.name(),
		Kind: paper.Goal, Published: "1",
		Values: c.results.Each(c.name(), shareInTime), Format: "%.2f", Low: 1, High: 1,
		Tolerance: "each event counts, also one that never reaches 99 %",
	})
}

// claims returns the claims about a case with the libraries alone.
func (c comparison) claims() (claims []paper.Claim) {
	expected := stat.Mean(c.model["99"], nil)
	claims = append(claims, c.explainBySuspects("99", paper.Claim{
		Text: "time for an event to reach 99 %", Of: c.name(), Source: "exact model of memberlist's gossip",
		Published: fmt.Sprintf("%.2f s", expected), Kind: paper.Prediction,
		Values: c.bySeed("99"), Format: "%.2f s", Low: expected * .85, High: expected * 1.15,
		Tolerance: "the model leaves out the latency of the network, and suspect messages",
	}))
	if c.loss > 0 || c.failed > 0 {
		claim := c.explainBySuspects("reached", paper.Claim{
			Text: "fraction of members that an event reaches", Of: c.name(),
			Source: "SWIM (A. Das et al., DSN 2002): all, with high probability", Published: "1",
			Values: c.bySeed("reached"), Format: "%.4f", Low: fullCoverage, High: 1,
			Tolerance: "with the retransmit limit, the model predicts " + format4(c.model["reached"][0]),
		})
		if claim.Explanation == "" {
			claim.Explanation, claim.Shown = c.explainByLimit()
		}
		claims = append(claims, claim)
	}
	if c.members >= 100 {
		claims = append(claims, c.explainBySuspects("99", paper.Claim{
			Text: "time for an event to reach 99 %, compared with serf's formula", Of: c.name(),
			Source:    "serf's convergence simulator",
			Published: fmt.Sprintf("at most %.1f s", c.formulaTime(.99)),
			Values:    c.bySeed("99"), Format: "%.2f s", High: c.formulaTime(.99),
			Tolerance: "the formula counts only half of the messages, and rounds up to whole gossip intervals",
		}))
	}
	return claims
}

// reached returns the mean fraction of the live members that an event reached in a case.
func (c comparison) reached(d dissemination) float64 {
	return stat.Mean(c.results.Each(d.name(), last("reached")), nil)
}

// hasControl reports whether the study includes d as a control experiment for this case.
func (c comparison) hasControl(d dissemination) bool {
	return d != c.dissemination && slices.Contains(disseminations(c.results.Quick), d)
}

// explainBySuspects returns a claim about a series, with the failure detector's messages as the explanation for late or
// missing events. It adds none if there is no control experiment. The control also lacks the probes that carry events, which
// makes it slower. So it can confirm a large effect of suspect messages, but cannot rule out a small one.
func (c comparison) explainBySuspects(series string, claim paper.Claim) paper.Claim {
	control := c.dissemination
	control.relayed = true
	control.noProbes = true
	if !c.hasControl(control) {
		return claim
	}
	fraction := c.reached(control)
	time99 := stat.Mean(c.results.Pooled(control.name(), "99"), nil)
	claim.Explanation = "A member that misses probes becomes a suspect, and memberlist's packets carry suspect messages " +
		"before events. In a pool of the same size without serf and probes, an event reaches a fraction of " + format4(fraction) +
		fmt.Sprintf(", and 99 %% in %.2f s", time99)

	controlSpreads := fraction >= fullCoverage && time99 < c.formulaTime(.99)
	// Suspect messages cannot explain events that are faster than expected.
	isTooFast := series == "99" && stat.Mean(claim.Values, nil) < claim.Low
	claim.Shown = controlSpreads && !isTooFast && claim.ConfirmedBy(c.results.means(control.name(), series))
	return claim
}

// explainByLimit explains missing events by the retransmit limit, and reports whether the control experiment is in the
// accepted range. The model with this limit must also predict the measured fraction. The text is empty without a control.
func (c comparison) explainByLimit() (text string, shown bool) {
	control := c.dissemination
	control.doubleMult = true
	if !c.hasControl(control) {
		return "", false
	}
	fraction := c.reached(control)
	matchesModel := math.Abs(c.reached(c.dissemination)-c.model["reached"][0]) < .001
	return fmt.Sprintf("Each member sends an event at most %d times. In the same pool with twice this limit, "+
			"an event reaches a fraction of %s", epidemic.Limit(retransmitMult, c.members), format4(fraction)),
		matchesModel && fraction >= fullCoverage
}

// fullCoverage is the fraction of members at or above which an event counts as having reached all.
const fullCoverage = .998

// relayClaim compares a pool that runs only memberlist with one of the same size that runs serf.
func relayClaim(all []comparison) paper.Claim {
	var relayed, withSerf comparison
	for _, c := range all {
		if c.hasSerfCounterpart() {
			relayed = c
		}
	}
	for _, c := range all {
		if c.dissemination == (dissemination{members: relayed.members}) {
			withSerf = c
		}
	}
	var ratios []float64
	for _, time := range relayed.bySeed("99") {
		ratios = append(ratios, time/stat.Mean(withSerf.measured("99"), nil))
	}
	return paper.Claim{
		Text:   fmt.Sprintf("time for an event to reach 99 %% without serf, relative to serf: %d members", relayed.members),
		Source: "larger pools run memberlist without serf", Published: "1", Kind: paper.Prediction,
		Values: ratios, Low: .85, High: 1.15, Tolerance: "both forward events through the same queue",
	}
}

func disseminationTable(all []comparison) paper.Table {
	t := paper.Table{
		Name:  "dissemination-times",
		Title: "Seconds to reach a fraction of the members: measured (exact model, serf's formula)",
		Head:  []string{"case", "50 %", "99 %", "99.99 %", "events that reach 99 %", "packets per member per second"},
	}
	for _, c := range all {
		row := []string{c.name()}
		for _, name := range []string{"50", "99", "99.99"} {
			text := "never"
			if times := c.measured(name); len(times) > 0 {
				text = formatTime(stat.Mean(times, nil))
			}
			if !c.tribune { // the models describe the libraries
				text += fmt.Sprintf(" (%.2f, %.1f)", stat.Mean(c.model[name], nil), c.formulaTime(targetFractions()[name]))
			}
			row = append(row, text)
		}
		row = append(row, fmt.Sprintf("%d of %d", len(c.measured("99")), c.events()))
		t.Rows = append(t.Rows, append(row, fmt.Sprintf("%.1f", stat.Mean(c.measured("packets"), nil))))
	}
	return t
}

// formatTime formats seconds with two decimals, or with three if they would otherwise look like none.
func formatTime(seconds float64) string {
	if seconds < .01 {
		return fmt.Sprintf("%.3f", seconds)
	}
	return fmt.Sprintf("%.2f", seconds)
}

// curve returns the fraction of the members that an event has reached over time.
func (c comparison) curve() paper.Line {
	l := band(c.results, c.name(), "time", "curve")
	for i := range l.High { // the interval of a few seeds can exceed the range of a fraction
		l.High[i] = min(l.High[i], 1)
	}
	return l
}

// curveFigure compares the libraries with their models, in the largest pool measured with loss and probes.
func curveFigure(all []comparison) paper.Figure {
	f := paper.Figure{
		Name: "dissemination-curve", X: "seconds since the event", Y: "fraction of the members",
		Caption: "The libraries alone: measured (solid) and modelled (dashed). The exact model leaves out suspect " +
			"messages, and serf's published formula counts half of the messages.",
	}
	members := 0
	for _, c := range all {
		if c.loss == .25 && !c.noProbes {
			members = max(members, c.members)
		}
	}
	f.Title = fmt.Sprintf("Fraction of %d members that have received an event", members)
	colour := 0
	for _, c := range all {
		if c.members != members || c.failed > 0 || c.loss != 0 && c.loss != .25 || c.hasSerfCounterpart() {
			continue
		}
		if c.tribune { // see faultFigure
			continue
		}
		loss := fmt.Sprintf("%.0f %% loss", c.loss*100)
		l := c.curve()
		l.Name, l.Colour = "measured, "+loss, colour
		if c.noProbes { // the models are plotted only once, with the case that has probes
			l.Name += ", no probes"
			f.Lines = append(f.Lines, l)
			colour++
			continue
		}
		formula := paper.Line{Name: "serf's formula, " + loss, Model: true, Colour: colour + 4, X: l.X}
		for _, t := range l.X {
			formula.Y = append(formula.Y, epidemic.Convergence(c.members, gossipNodes, c.loss, c.failed, t/gossipInterval))
		}
		f.Lines = append(f.Lines, l,
			paper.Line{Name: "exact model, " + loss, Model: true, Colour: colour, X: l.X, Y: c.model["curve"]}, formula)
		colour++
	}
	return f
}

// faultPlot describes a plot of the libraries beside Tribune under one fault.
type faultPlot struct {
	name, fault  string
	loss, failed float64
}

func lossPlot() faultPlot {
	return faultPlot{name: "dissemination-loss", fault: "25 % of the packets lost", loss: .25}
}

func failurePlot() faultPlot {
	return faultPlot{name: "dissemination-failure", fault: "25 % of them just failed", failed: .25}
}

// cases returns the largest pool that is measured with the fault and Tribune's code, and the same pool without that code.
func (p faultPlot) cases(all []comparison) (library, tribune comparison) {
	for _, c := range all {
		hasFault := c.loss == p.loss && c.failed == p.failed
		if hasFault && c.tribune && c.members > tribune.members {
			tribune = c
		}
	}
	alone := tribune.dissemination
	alone.tribune = false
	i := slices.IndexFunc(all, func(c comparison) bool { return c.dissemination == alone })
	return all[i], tribune
}

// faultFigure plots the fraction of members reached over time.
func faultFigure(all []comparison, p faultPlot) paper.Figure {
	library, tribune := p.cases(all)
	line := func(c comparison, name string, colour int) paper.Line {
		l := c.curve()
		l.Name = name
		l.Colour = colour
		return l
	}
	return paper.Figure{
		Name:  p.name,
		Title: fmt.Sprintf("Spread of an event: %d members, %s", tribune.members, p.fault),
		X:     "seconds since the event",
		Y:     "fraction of the live members",
		Caption: "Means of ten events, fired a second apart from the start of the fault. Bands are 95 % confidence " +
			"intervals over the seeds.",
		Lines: []paper.Line{line(tribune, "Tribune", 0), line(library, "the libraries alone", 1)},
	}
}

// sizeFigure shows how the time grows with the pool.
func sizeFigure(all []comparison) paper.Figure {
	f := paper.Figure{
		Name: "dissemination-size", Title: "Time to reach a fraction of the members",
		X: "members", Y: "seconds", LogX: true,
		Caption: "The libraries alone, without loss. Bands are 95 % confidence intervals.",
	}
	for i, name := range []string{"50", "99", "99.99"} {
		measured := paper.Line{Name: "measured, " + name + " %", Colour: i, Points: true}
		model := paper.Line{Name: "exact model, " + name + " %", Colour: i, Model: true}
		for _, c := range all {
			if c.loss > 0 || c.failed > 0 || c.hasSerfCounterpart() {
				continue
			}
			low, high := paper.Interval(c.bySeed(name))
			measured.Add(float64(c.members), stat.Mean(c.bySeed(name), nil), low, high)
			model.X = append(model.X, float64(c.members))
			model.Y = append(model.Y, stat.Mean(c.model[name], nil))
		}
		f.Lines = append(f.Lines, measured, model)
	}
	return f
}

// epidemicClaims compares the abstract models of package epidemic with their published analyses.
func epidemicClaims() (claims []paper.Claim) {
	const n, runs = 1000, 100
	for _, c := range []struct {
		direction epidemic.Direction
		source    string
	}{
		{epidemic.Push, "B. Pittel, 1987: log2 n + ln n"}, {epidemic.Pull, "log2 n + log2 ln n"},
		{epidemic.PushPull, "R. Karp et al., FOCS 2000: log3 n + O(ln ln n)"},
	} {
		r := rand.New(rand.NewPCG(n, uint64(c.direction)))
		var rounds []float64
		for range runs {
			rounds = append(rounds, float64(len(epidemic.Spread(r, n, 1, c.direction, 0))-1))
		}
		want := epidemic.Rounds(n, c.direction)
		claims = append(claims, paper.Claim{
			Text: "rounds to inform 1,000 members that each contact one peer per round",
			Of:   c.direction.String(), Source: c.source,
			Published: fmt.Sprintf("%.1f", want),
			Values:    rounds, Format: "%.1f", Low: want - .5, High: want + 2,
			Tolerance: "the formula leaves out a bounded term",
		})
	}
	// Demers's terms: a member stops spreading a rumour with probability 1/k per contact (coin) or when a counter
	// reaches k. Either all contacts count (blind), or only those with informed members (feedback).
	blind := epidemic.Rumour{Direction: epidemic.Push, Coin: true}
	pull := epidemic.Rumour{Direction: epidemic.Pull, Feedback: true}
	for _, c := range []struct {
		text    string
		rumour  epidemic.Rumour
		k       int
		residue float64
	}{
		{"push, blind, coin, k = 2", blind, 2, .20}, {"push, blind, coin, k = 3", blind, 3, .060},
		{"push, blind, coin, k = 4", blind, 4, .021},
		{"pull, feedback, counter, k = 1", pull, 1, .031},
	} {
		c.rumour.K = c.k
		r := rand.New(rand.NewPCG(n, uint64(c.k)))
		var residues []float64
		for range runs {
			if o := c.rumour.Run(r, n); o.Residue < .9 { // a rumour that dies out early is not counted
				residues = append(residues, o.Residue)
			}
		}
		claims = append(claims, paper.Claim{
			Text: "fraction of 1,000 members that a rumour misses", Of: c.text,
			Source:    "A. Demers et al., PODC 1987, tables 2 and 3",
			Published: fmt.Sprint(c.residue),
			Values:    residues, Format: "%.4f", Low: c.residue * .85, High: c.residue * 1.15,
			Tolerance: "the tables have two significant digits",
		})
	}
	return claims
}

func epidemicFigure() paper.Figure {
	const n = 100_000
	f := paper.Figure{
		Name: "dissemination-models", Title: "Push, pull and both", X: "round",
		Y: "uninformed fraction", LogY: true,
		Caption: "One run of each abstract model with 100,000 members that each contact one peer per round.",
	}
	for i, d := range []epidemic.Direction{epidemic.Push, epidemic.Pull, epidemic.PushPull} {
		l := paper.Line{Name: d.String(), Colour: i, Points: true}
		for round, informed := range epidemic.Spread(rand.New(rand.NewPCG(n, 1)), n, 1, d, 0) {
			if informed < n {
				l.X = append(l.X, float64(round))
				l.Y = append(l.Y, 1-float64(informed)/n)
			}
		}
		f.Lines = append(f.Lines, l)
	}
	return f
}
