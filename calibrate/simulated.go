//go:build linux

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/netip"
	"os"
	"strings"
	"time"

	"tribune/impl/agent"
	"tribune/impl/config"
	"tribune/impl/host"
	"tribune/sim"
	"tribune/sim/launch"
	"tribune/sim/simdisk"
	"tribune/sim/simnet"
)

// simInput is the input of a simulation.
type simInput struct {
	Plan    Plan
	Seed    uint64
	Machine Machine
}

// simResult is the result of a simulation.
type simResult struct {
	Samples Samples
	Virtual time.Duration // duration of the run in virtual time
}

const childName = "calibrate"

// children returns the table for launch.ChildMain.
func children() map[string]launch.Main {
	return map[string]launch.Main{childName: func(in []byte, out io.Writer) {
		if err := runSimulation(in, out); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
	}}
}

// simulate takes the measurements of a plan in a simulated world, in its own process.
func simulate(ctx context.Context, input simInput) (simResult, error) {
	in, err := json.Marshal(input)
	if err != nil {
		return simResult{}, err
	}
	var stderr bytes.Buffer
	out, err := launch.Output(ctx, launch.Spec{Main: childName, Input: in, Stderr: &stderr})
	if err != nil {
		return simResult{}, fmt.Errorf("%s simulated, seed %d: %w\n%s", input.Plan.Name, input.Seed, err,
			strings.TrimSpace(stderr.String()))
	}
	var result simResult
	return result, json.Unmarshal(out, &result)
}

// runSimulation runs a simulation in the process started for it.
func runSimulation(in []byte, out io.Writer) error {
	var input simInput
	if err := json.Unmarshal(in, &input); err != nil {
		return err
	}
	var result simResult
	var probeErr error
	err := sim.Run(sim.Options{Seed: input.Seed, Model: input.Machine.model(input.Plan.Link)}, func(w *sim.World) {
		result.Samples, probeErr = probeWorld(w, input)
		result.Virtual = w.Now()
	})
	if err == nil {
		err = probeErr
	}
	if err != nil {
		return err
	}
	return json.NewEncoder(out).Encode(result)
}

// probeWorld builds the cluster in a world and runs the probe in it.
func probeWorld(w *sim.World, input simInput) (s Samples, err error) {
	disk := simdisk.Options{Sync: input.Machine.sync()}
	for _, n := range nodes() {
		w.AddNode(sim.NodeConfig{Name: n.name, Addrs: []netip.Addr{netip.MustParseAddr(n.address)}, Disk: disk})
	}
	m := &simCluster{world: w, requests: make(chan func()), reconnect: map[string]func(){}}
	go m.serveRequests()
	probeNode := w.AddNode(sim.NodeConfig{Name: prober, Addrs: []netip.Addr{netip.MustParseAddr(proberAddress)}})
	probeNode.Start(func(ctx context.Context, h host.Host, _ *slog.Logger) error {
		s, err = measure(ctx, input.Plan, h.Network(), m, func(string, ...any) {})
		return err
	})
	probeNode.Wait()
	close(m.requests)
	return s, err
}

// simCluster controls the nodes of a world. A goroutine of the world acts on the probe's requests,
// so that nodes are started and killed outside the probe's process.
type simCluster struct {
	world     *sim.World
	requests  chan func()
	reconnect map[string]func() // by disconnected node
}

var _ nodeController = (*simCluster)(nil)

func (m *simCluster) serveRequests() {
	for request := range m.requests {
		request()
	}
}

func (m *simCluster) do(request func()) error {
	done := make(chan struct{})
	m.requests <- func() {
		request()
		close(done)
	}
	<-done
	return nil
}

// Start implements nodeController.
func (m *simCluster) Start(name string) error {
	return m.do(func() { m.world.Node(name).Start(program(name)) })
}

// Kill implements nodeController.
func (m *simCluster) Kill(name string) error {
	return m.do(func() { m.world.Node(name).Kill() })
}

// SetLink implements nodeController.
func (m *simCluster) SetLink(name string, up bool) error {
	if up {
		return m.do(m.reconnect[name])
	}
	others := []string{prober}
	for _, n := range survivors([]string{name}) {
		others = append(others, n.name)
	}
	cut := simnet.Block("link of "+name, simnet.Between([]string{name}, others))
	return m.do(func() { m.reconnect[name] = m.world.Net().Add(cut) })
}

// MeasureCosts implements nodeController. It does nothing: the costs come from simInput.Machine.
func (m *simCluster) MeasureCosts(context.Context, string) error { return nil }

// program returns a node's agent, with the same arguments as the real one except for the data directory.
func program(name string) sim.Program {
	return func(ctx context.Context, _ host.Host, log *slog.Logger) error {
		for _, n := range nodes() {
			if n.name != name {
				continue
			}
			c, err := config.Load(n.arguments("/data"))
			if err != nil {
				return err
			}
			a, err := agent.New(ctx, c, log)
			if err != nil {
				return err
			}
			return a.Run(ctx)
		}
		return fmt.Errorf("there is no node %q", name)
	}
}
