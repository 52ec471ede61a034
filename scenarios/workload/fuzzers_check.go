package workload

import (
	"errors"
	"math"
	"net/http"
	"slices"
	"time"

	"tribune/scenarios/workload/base"
	"tribune/scenarios/workload/modellog"

	"tribune/scenarios/cluster"
	"tribune/scenarios/model/apimodel"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/verdict"
	"tribune/sim/nemesis"
)

// Report implements Workload.
func (w *fuzzers) Report(r *verdict.Result) {
	if len(w.nodes()) == 0 || w.Plan.Scenario.Upgrades() {
		return
	}
	agent := w.Plan.Scenario.Agent
	for i, o := range w.ops {
		if o.Status == http.StatusTooManyRequests && hadRival(o, agent.Sizes, w.Exchanges) {
			w.ops[i].Disturbed = true
		}
	}
	h := apimodel.History{Ops: w.ops, End: w.World.Now(), Clocks: w.clocks(), EmptyForms: true, ACL: apimodel.ACLSettings{
		DefaultAllow: agent.ACLBootstrap, KeyListPolicy: agent.ACLKeyList, TokenTTL: cluster.TokenTTL,
	}}
	h.ConfirmsDefaultReads = w.Plan.Scenario.ConfirmsDefaultReads()
	h.Disturbed, h.Stalled = w.disturbances()
	logEnd := h.End + time.Hour // the monitor may see the last commits only now
	for _, l := range w.Cluster.Losses() {
		h = endAt(h, l.From)
		logEnd = h.End
	}
	var err error
	restores := w.Plan.Scenario.Workload.Groups[spec.Restorers] > 0
	if h.Log, err = modellog.ReadUntil(w.Monitor, logEnd, restores); err == nil {
		err = w.check(h)
	}
	if err != nil {
		r.ModelSkipped = err.Error()
	}
}

// endAt returns a history as if the run had ended at a time, because later writes may be lost.
func endAt(h apimodel.History, end time.Duration) apimodel.History {
	const margin = time.Second // in which the monitor sees the commit of an acknowledged write
	h.End = min(h.End, end)
	h.Ops = slices.DeleteFunc(slices.Clone(h.Ops), func(o apimodel.Op) bool { return o.Call > end })
	for i, o := range h.Ops {
		if o.Return > end-margin {
			h.Ops[i] = apimodel.Op{Request: o.Request, Client: o.Client, Agent: o.Agent, Call: o.Call, Return: end, Abandoned: true}
		}
	}
	return h
}

func (w *fuzzers) check(h apimodel.History) error {
	if !slices.ContainsFunc(h.Ops, func(o apimodel.Op) bool { return o.Status == http.StatusOK }) {
		return errors.New("no request of a fuzzer succeeded")
	}
	violations, err := h.Check()
	for _, v := range violations {
		w.violate(v)
	}
	return err
}

func (w *fuzzers) violate(v apimodel.Violation) {
	switch v.Property {
	case apimodel.Responses:
		invariant.ReferenceModel.Violate(w.World, "%v", v.Err)
	case apimodel.Blocking:
		invariant.WaitOfBlockingQuery.Violate(w.World, "%v", v.Err)
	case apimodel.Expiry:
		invariant.Expiry.Violate(w.World, "%v", v.Err)
	case apimodel.Available:
		invariant.ResponseWithoutFaults.Violate(w.World, "%v", v.Err)
	}
}

// clocks bounds the errors of the servers' clocks over the whole run.
func (w *fuzzers) clocks() apimodel.Clocks {
	c := apimodel.Clocks{Epoch: w.epoch, Slowest: 1, Fastest: 1}
	for _, s := range w.Plan.Servers {
		c.Offset, c.Slowest, c.Fastest = max(c.Offset, s.Skew.Abs()), min(c.Slowest, s.Rate), max(c.Fastest, s.Rate)
	}
	for _, s := range w.Plan.Injections {
		switch s.Kind {
		case "clock-jump":
			c.Offset += min(s.By.Abs(), math.MaxInt64/2-c.Offset)
		case "clock-drift":
			c.Slowest, c.Fastest = min(c.Slowest, s.Rate), max(c.Fastest, s.Rate)
		}
	}
	const rounding = 1e-4 // allowance for the rounding of clock rates
	c.Slowest, c.Fastest = c.Slowest-rounding, c.Fastest+rounding
	c.Offset += time.Duration(max(1-c.Slowest, c.Fastest-1) * float64(w.World.Now()))
	return c
}

// disturbances returns the Disturbed and Stalled periods of apimodel.History. Clock faults add no period,
// but some settings, such as a clock rate outside 0.8 to 1.25, make the whole run disturbed.
func (w *fuzzers) disturbances() (disturbed, stalled []apimodel.Span) {
	s, faults, clocks := w.Plan.Scenario, w.FaultLog(), w.clocks()
	wholeRun := []apimodel.Span{{To: math.MaxInt64}}
	if s.Agent.Encryption != "" {
		return wholeRun, wholeRun // the encryption workload restarts or reloads agents
	}
	disturbed = []apimodel.Span{{To: faults.StartupTime()}}
	if !base.HasTimingGuarantees(s) || clocks.Slowest < 0.8 || clocks.Fastest > 1.25 ||
		s.Workload.Groups[spec.Restorers] > 0 {
		disturbed = wholeRun
	}
	for _, f := range faults.Faults {
		if f.Effects.Only(nemesis.ChangesClock) {
			continue
		}
		span := apimodel.Span{From: f.At, To: f.Until + s.Recovery.Write.Duration}
		if f.Until == 0 {
			span.To = math.MaxInt64
		}
		disturbed = append(disturbed, span)
		if f.Effects.Any(nemesis.BlocksProcess | nemesis.ShutsDown) {
			stalled = append(stalled, span)
		}
	}
	return disturbed, stalled
}
