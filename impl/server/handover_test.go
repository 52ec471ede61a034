package server_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/request"
	"tribune/netmodel"
)

// transfer asks server i to transfer the leadership to the server with an ID.
func (w *world) transfer(i int, to string) error {
	_, err := request.TransferLeadership().Do(w.Context(), w.server(i), api.RaftPeerRequest{ID: to})
	return err
}

// unfitServers returns the ways to make a follower unfit to lead. Each returns a function that undoes it.
func unfitServers() map[string]func(w *world, i int) (undo func()) {
	return map[string]func(*world, int) func(){
		"stopped": func(w *world, i int) func() {
			w.close(i)
			return func() {}
		},
		"cut off": func(w *world, i int) func() {
			w.machine(i).Cut()
			return w.machine(i).Heal
		},
		"hung":    func(w *world, i int) func() { return w.machine(i).Pause() },
		"lagging": func(w *world, i int) func() { return w.machine(i).Disk().Stall() },
	}
}

func TestTransferToUnfitServerStopsNoWrite(t *testing.T) {
	for name, impair := range unfitServers() {
		t.Run(name, func(t *testing.T) {
			inWorld(t, 3, func(w *world) {
				w.startCluster(3)
				leader, unfit := w.leader(), w.follower()
				w.machine(leader).Enter()
				defer impair(w, unfit)()
				w.mustPut(leader, "missed", "")
				done := make(chan struct{})
				go func() {
					defer close(done)
					for range 3 {
						if err := w.transfer(leader, id(unfit)); err == nil || !strings.Contains(err.Error(), addr(unfit).String()) {
							w.Errorf("TransferLeadership() = %v, want an error that names the target", err)
						}
						time.Sleep(time.Second)
					}
				}()
				for range 50 {
					start := time.Now()
					w.mustPut(leader, "key", "")
					if took := time.Since(start); took > 200*time.Millisecond {
						w.Errorf("a write beside the transfers took %v, want at most 200ms", took)
					}
					time.Sleep(200 * time.Millisecond)
				}
				<-done
			})
		})
	}
}

func TestHandOverAvoidsUnfitServer(t *testing.T) {
	for how, handOver := range map[string]func(w *world, leader int){
		"stop":     func(w *world, leader int) { w.server(leader).Drain() },
		"transfer": func(w *world, leader int) { w.must(w.transfer(leader, "")) },
		"leave":    func(w *world, leader int) { w.must(w.server(leader).Leave(w.Context())) },
	} {
		t.Run(how, func(t *testing.T) {
			inWorld(t, 3, func(w *world) {
				w.startCluster(3)
				leader, stopped := w.leader(), w.follower()
				time.Sleep(time.Second) // now both logs are equal, and raft would choose the first follower
				w.close(stopped)
				fit := w.server(6 - leader - stopped).Raft()
				term := fit.Status().Term
				elected := make(chan bool, 1)
				time.AfterFunc(500*time.Millisecond, func() { elected <- fit.IsLeader() && fit.Status().Term == term+1 })
				handOver(w, leader)
				if !<-elected {
					w.Error("the running follower does not lead the next term after 500ms, want it to")
				}
			})
		})
	}
}

func TestTransferNeedsAnotherVoter(t *testing.T) {
	inWorld(t, 1, func(w *world) {
		w.startCluster(1)
		w.must(w.server(1).Raft().AddNonvoter("learner", "10.0.0.2:8300"))
		for target, want := range map[string]string{
			"": "cannot find peer", id(1): "to itself", "learner": "not a voter", "unknown": "Could not find address",
		} {
			if err := w.transfer(1, target); err == nil || !strings.Contains(err.Error(), want) {
				w.Errorf("TransferLeadership(%q) = %v, want an error with %q", target, err, want)
			}
		}
		w.mustPut(1, "key", "")
	})
}

func TestTransferWaitsForRestartedServer(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startWithDefaultTiming(3)
		leader, target := w.leader(), w.follower()
		w.close(target)
		w.mustPut(leader, "missed", "")
		time.Sleep(3 * time.Second)
		w.start(target)
		w.must(w.transfer(leader, id(target)))
		if got := w.leader(); got != target {
			w.Errorf("leader after TransferLeadership() = %d, want %d", got, target)
		}
	})
}

func TestWritesGoOnAfterFailedTransfer(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startCluster(3)
		leader, target := w.leader(), w.follower()
		time.Sleep(5 * time.Second)
		// The target is up to date and passes the check, but cannot store the term of its election.
		defer w.machine(target).Disk().Stall()()
		if err := w.transfer(leader, id(target)); err == nil || !strings.Contains(err.Error(), "transfer the leadership to") {
			w.Errorf("TransferLeadership() = %v, want a failure of the transfer itself", err)
		}
		w.mustPut(leader, "key", "")
	})
}

func TestTransferFromASlowDiskReportsItsSuccess(t *testing.T) {
	inWorld(t, 3, func(w *world) {
		w.startWithDefaultTiming(3)
		// With the longer syncs, the leader does not even hear of its successor in time.
		syncs := []time.Duration{1500 * time.Millisecond, 4 * time.Second}
		for _, sync := range slices.Repeat(syncs, 3) { // the request for the leader's vote races with other news of the next term
			time.Sleep(20 * time.Second)
			leader, target := w.leader(), w.follower()
			undo := w.machine(leader).Disk().Slow(netmodel.Constant(sync))
			err := w.transfer(leader, id(target))
			undo()
			if got := w.leader(); err != nil || got != target {
				w.Errorf("with syncs of %v: TransferLeadership() = %v, and s%d leads; want success, and s%d", sync, err, got, target)
			}
		}
	})
}
