package harness

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"sync"

	"tribune/harness/internal/settings"
)

// samplings saves each call of Systems.Run a further process.
var samplings struct {
	mu       sync.Mutex
	bySystem map[string]*settings.Sampling // nil unless Systems.Main has been called, without which a child would run the tests
}

// checkSameAsRuns returns an error if runs would ignore a setting of a system; see package settings. If the system is invalid,
// it leaves the error to its caller.
func (all Systems) checkSameAsRuns(ctx context.Context, system string) error {
	samplings.mu.Lock()
	defer samplings.mu.Unlock()
	s, err := all.get(system)
	if err != nil || samplings.bySystem == nil {
		return nil
	}
	if samplings.bySystem[system] == nil {
		samplings.bySystem[system] = &settings.Sampling{}
	}
	return samplings.bySystem[system].Check(ctx, system, s.describe(settings.RealPaths()))
}

// writeSamples is the function of a child process. It writes the settings of a system several times, since Main may return
// other arguments for a restart.
func (all Systems) writeSamples(system []byte, out io.Writer) {
	const starts = 8
	var samples []settings.Settings
	defer func() {
		if len(samples) > 0 {
			_ = recover() // Main need not expect so many starts
		}
		_ = json.NewEncoder(out).Encode(samples) // the parent reports a missing output
	}()
	if s, err := all.get(string(system)); err == nil {
		for range starts {
			samples = append(samples, s.describe(nil))
		}
	}
}

// describe returns the settings of a system with its defaults. It leaves out functions, which cannot be compared, and what
// the test's own process applies, such as Faults, Duration and Check.
func (s System) describe(realPaths []string) settings.Settings {
	d := settings.NewDescriber(realPaths)
	d.Add("Nodes", settings.Always, s.processes()...)
	d.Add("Serving", settings.Always, s.serving()...)
	d.Add("AgentNames", settings.Always, s.AgentNames...)
	d.Add("Keys", settings.Always, s.Keys...)
	for node, wait := range s.Order {
		d.AddData(fmt.Sprintf("Order[%q]", node), settings.Always, wait)
	}
	d.AddData("Consistency", settings.Always, s.isolated && len(s.serving()) > 1) // the runs need to know no more
	d.AddData("Every", settings.Always, s.Every)
	d.AddData("Timeout", settings.Always, s.Timeout)
	d.AddData("Settle", settings.Always, s.Settle)
	d.AddData("Start", settings.Always, s.Start.UTC())
	d.AddData("Network", settings.Always, s.Network)
	d.AddData("IPv6", settings.Always, s.IPv6)
	d.AddData("Disk.Ordered", settings.Always, s.Disk.Ordered)
	d.AddData("Disk.Capacity", settings.Always, s.Disk.Capacity)
	d.AddData("the latencies of Disk", settings.Always, []bool{s.Disk.Read != nil, s.Disk.Write != nil, s.Disk.Sync != nil})
	s.describeWorkload(d)
	s.describeObservations(d)
	if s.Main != nil {
		for _, process := range s.processes() {
			d.AddProgram(process, s.mainOf(process))
		}
	}
	return d.Settings()
}

// describeWorkload adds the type of the workload, and those of its fields that runs use.
func (s System) describeWorkload(d settings.Describer) {
	skip := []string{"Env"} // that of a Library is a part of its program
	if _, isTyped := s.Workload.(typedWorkload); isTyped {
		skip = append(skip, "Duplicates", "FIFO", "Isolation") // only the check uses them
	}
	d.Add("Workload", settings.Always, fmt.Sprintf("%T", s.Workload))
	d.AddFields("Workload", s.Workload, skip...)
}

// describeObservations adds what a run watches and compares on behalf of the test.
func (s System) describeObservations(d settings.Describer) {
	if len(s.Agree) > 0 {
		d.AddData("Agree", settings.IfInTest, s.Agree)
	}
	if s.Invariants != nil {
		d.Add("Invariants", settings.IfInTest)
	}
	for role, line := range s.RoleLines {
		d.Add(fmt.Sprintf("RoleLines[%q]", role), settings.IfInTest, line)
	}
	for role, limit := range s.Exclusive {
		d.AddData(fmt.Sprintf("Exclusive[%q]", role), settings.IfInTest, limit)
	}
	for _, g := range s.Goals {
		if g.Line != "" {
			d.Add("goal "+g.Name, settings.IfInTest, g.Line)
		}
	}
}
