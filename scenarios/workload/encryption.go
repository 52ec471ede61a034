package workload

import (
	"errors"
	"slices"
	"time"

	"tribune/scenarios/cluster/secrets"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/verdict"
	"tribune/scenarios/workload/base"
	"tribune/sim"
	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

func describeEncryption(s spec.Scenario) string {
	const rotation = "An operator rotates the gossip key, reloads agents with good and bad certificates, " +
		"and connects with certificates that are expired, not yet valid, or for the wrong peer."
	switch s.Agent.Encryption {
	case spec.EncryptionRotating:
		return "Gossip and the server port are encrypted. " + rotation
	case spec.EncryptionRollout:
		return "Gossip encryption and TLS are turned on in three rolling restarts. " + rotation
	case spec.EncryptionExpiring:
		return "Gossip and the server port are encrypted, and some certificates last only seconds. " + rotation
	}
	return ""
}

const (
	rolloutLimit = 45 * time.Second // longer than serf's reconnect interval
	rolloutPause = 3 * time.Second  // replaces rolloutLimit if recovery is not required; counts from the stop request
	stopTimeout  = 10 * time.Second
	lightLoss    = 0.1 // the highest packet loss rate under which a roll-out must stay available
)

// encryption is the workload that operates an encrypted cluster. A roll-out or a key rotation stops when the faults
// end, even if it is half done: the cluster must recover in that state.
type encryption struct {
	*base.Env
	base.NoResults
	rotator, prober *sim.Node
}

func newEncryption(s *base.Env) Workload {
	e := &encryption{Env: s}
	if s.Plan.Scenario.Agent.Encryption != "" {
		e.rotator, e.prober = s.AddNode("key-rotator"), s.AddNode("tls-prober")
	}
	return e
}

// Start implements Workload.
func (e *encryption) Start() []*sim.Node {
	if e.rotator == nil {
		return nil
	}
	e.World.Go(func() {
		time.Sleep(2 * rolloutPause) // the cluster forms
		if e.Plan.Scenario.Agent.Encryption == spec.EncryptionRollout && !e.rollOut() {
			return
		}
		e.StartClients([]*sim.Node{e.rotator}, 0, e.rotateKeys)
		e.prober.Start(e.probeValidity)
		for _, name := range e.Cluster.Secrets.Names {
			e.World.Go(func() { e.rotateCertificates(name) })
		}
	})
	return nil
}

// inFaultPhase reports whether the fault phase continues.
func (e *encryption) inFaultPhase() bool { return !e.Machines.Calm && !e.Cluster.Closed() }

// rollOut takes all agents through the stages, and reports whether it finished.
func (e *encryption) rollOut() bool {
	rng := e.World.Stream("roll-out")
	for stage := secrets.Installed; stage <= secrets.Enforced; stage++ {
		for _, i := range rng.Perm(len(e.Cluster.Secrets.Names)) {
			if !e.inFaultPhase() {
				return false
			}
			e.restartForStage(e.Cluster.Secrets.Names[i], stage)
		}
	}
	return true
}

func (e *encryption) restartForStage(name string, stage secrets.Stage) {
	start := e.World.Now()
	wasHealthy, _ := e.healthy()
	e.World.Recordf(trace.Op, e.rotator.Name(), name, "restart for stage %d of the roll-out", stage)
	e.Cluster.Secrets.Agents[name].Stage = stage
	e.Cluster.Down(name, func() {
		if node := e.World.Node(name); errors.Is(node.Stop(stopTimeout), sim.ErrStopTimeout) {
			node.Kill()
		}
	})
	time.Sleep(time.Second)
	e.Cluster.Up(name)
	e.checkRestart(name, stage, e.Cluster.Until(rolloutLimit, func() (bool, string) {
		if e.Cluster.Closed() || e.World.Now() > start+rolloutPause && (!wasHealthy || e.disturbedSince(start-stopTimeout)) {
			return true, ""
		}
		return e.healthy()
	}))
}

func (e *encryption) checkRestart(name string, stage secrets.Stage, healthy verdict.Reached) {
	if !healthy.OK {
		invariant.AvailabilityDuringRollOut.Violate(e.World, "%v after %s was restarted for stage %d: %s",
			rolloutLimit, name, stage, healthy.Text)
	}
}

func (e *encryption) healthy() (bool, string) {
	if ok, reason := e.Monitor.Members(); !ok {
		return false, reason
	}
	for _, name := range e.Plan.ServerNames() {
		if a := e.Cluster.Agent(name); a != nil {
			if _, address := a.Server().Raft().Leader(); address == "" {
				return false, name + " knows no leader"
			}
		}
	}
	return e.Cluster.Leader() != "", "no server leads"
}

func (e *encryption) disturbedSince(t time.Duration) bool {
	heavyLoss := slices.ContainsFunc(e.Plan.Scenario.AllFaults(), func(f spec.Fault) bool {
		return f.Kind == "loss" && f.Rate > lightLoss
	})
	return slices.ContainsFunc(e.Cluster.Nemesis.Log(), func(f nemesis.FaultRecord) bool {
		return base.LastedUntil(f, t) && (f.Kind != "loss" || heavyLoss)
	})
}
