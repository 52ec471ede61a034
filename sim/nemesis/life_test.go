package nemesis_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"tribune/impl/host"
	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

// describeMachine logs, whenever it changes, what an ordinary program sees: its host name, the address of that name,
// that of n1, and the name of the host that first used the disk.
func describeMachine(ctx context.Context, _ host.Host, log *slog.Logger) error {
	name, err := os.Hostname()
	if err != nil {
		return err
	}
	if _, err := os.Stat("/tmp/owner"); err != nil {
		log.Info("new disk")
		if err := os.WriteFile("/tmp/owner", []byte(name), 0o600); err != nil {
			return err
		}
	}
	for last := ""; ctx.Err() == nil; {
		time.Sleep(100 * time.Millisecond)
		own, _ := net.LookupHost(name) // a failure shows in the line
		first, _ := net.LookupHost("n1")
		owner, err := os.ReadFile("/tmp/owner")
		line := fmt.Sprintf("%s %v %v %s", name, own, first, owner)
		if errors.Is(err, syscall.EMFILE) {
			line = "EMFILE"
		}
		if line != last {
			log.Info(line)
		}
		last = line
	}
	return nil
}

func withNode(name string) func(*nemesis.Fault) { return func(f *nemesis.Fault) { f.With = name } }

// lifeCases are test cases of the faults that change a machine.
func lifeCases() map[string]testCase {
	const unchanged = "n2 [10.0.0.2] [10.0.0.1] n2"
	all := map[string]testCase{}
	for _, c := range []struct {
		kind, target, with string
		want               []string // what n2 logs after the fault has begun
	}{
		{"readdress", "n2", "", []string{"n2 [172.16.0.1] [10.0.0.1] n2"}},
		{"swap-addresses", "all", "", []string{"n2 [10.0.0.3] [10.0.0.2] n2"}},
		{"swap-addresses", "n1", "n3", []string{"n2 [10.0.0.2] [10.0.0.3] n2"}},
		{"rename", "n2", "", []string{"n2-v2 [10.0.0.2] [10.0.0.1] n2"}},
		{"wipe", "n2", "", []string{"new disk", unchanged}},
		{"clone", "n2", "n3", []string{"n2 [10.0.0.2] [10.0.0.1] n3", "new disk", unchanged}},
		{"clone", "n3", "n2", nil},
		{"no-descriptors", "n2", "", []string{"EMFILE", unchanged}},
	} {
		all[c.kind+" of "+c.target] = testCase{
			program: describeMachine,
			faults:  []nemesis.Fault{timed(c.kind, c.target, time.Second, time.Second, withNode(c.with))},
			check: func(s *fixture) {
				var got []string
				for _, e := range s.events {
					if e.Node == "n2" && e.Kind == trace.Log && e.At >= time.Second {
						got = append(got, strings.TrimPrefix(e.Text, "INFO "))
					}
				}
				if !slices.Equal(got, c.want) {
					s.errorf("n2 logged %q, want %q", got, c.want)
				}
			},
		}
	}
	all["a dial follows its address, not its host"] = testCase{
		program: dialFirstAddress,
		faults: []nemesis.Fault{
			timed("power", "n1", 500*ms, time.Second), timed("swap-addresses", "n1", 1200*ms, 0, withNode("n3")),
		},
		check: func(s *fixture) {
			var accepted []string
			for _, e := range s.events {
				if e.Kind == trace.NetOpen && e.Peer == "n2" {
					accepted = append(accepted, e.Node)
				}
			}
			if !slices.Equal(accepted, []string{"n3"}) {
				s.errorf("the stream from n2 to 10.0.0.1 was accepted by %v, want n3", accepted)
			}
		},
	}
	return all
}

// dialFirstAddress listens, and after a second dials the initial address of n1.
func dialFirstAddress(ctx context.Context, h host.Host, _ *slog.Logger) error {
	if _, err := h.Network().Listen(ctx, "tcp", ":7"); err != nil {
		return err
	}
	time.Sleep(time.Second)
	if _, err := h.Network().Dial(ctx, "tcp", "10.0.0.1:7"); err != nil {
		return err
	}
	<-ctx.Done()
	return nil
}

func TestCheckFaultsOfTwoNodes(t *testing.T) {
	checkInvalid(t, []invalidFault{
		{`target: first is one node; name the other in 'with'`, timed("swap-addresses", "first", 0, 0)},
		{`: a fault of kind "clone" needs with`, timed("clone", "n1", 0, 0)},
	})
}

func TestEachKindDeclaresItsEffects(t *testing.T) {
	for _, k := range slices.Concat(nemesis.Kinds(), nemesis.ReleaseKinds()) {
		if k.Effects == 0 || k.Restarts && !k.Effects.Any(nemesis.EndsProcess) {
			t.Errorf("%s has the effects %b, want some, and EndsProcess if it restarts its target", k.Name, k.Effects)
		}
	}
}
