package nemesis_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

// firewallCases close some of the connections of echoClient, by which n2 and n3 call port 7 of n1.
func firewallCases() map[string]testCase {
	cases := map[string]testCase{}
	for _, test := range []struct {
		target, with, port, connections string
		broken                          []string // the nodes whose connections break
	}{
		{"n1", "", "echo", nemesis.Inbound, []string{"n2", "n3"}},
		{"n1", "", "", nemesis.Outbound, nil},
		{"n1", "", "8", "", nil},
		{"n1", "n3", "", nemesis.Inbound, []string{"n3"}},
		{"n2", "", "7", nemesis.Outbound, []string{"n2"}},
		{"n2", "n1", "", nemesis.Inbound, nil},
	} {
		for _, kind := range []string{"partition", "reject"} {
			f := timed(kind, test.target, 2*time.Second, 3*time.Second)
			f.With = test.with
			f.Port = test.port
			f.Connections = test.connections
			name := fmt.Sprintf("%s of %s with %q, port %q %s", kind, f.Target, f.With, f.Port, f.Connections)
			cases[name] = testCase{program: echoClient, faults: []nemesis.Fault{f}, check: func(s *fixture) {
				if got := s.nodesThatLogAfter(f.At.Duration); !slices.Equal(got, test.broken) {
					s.errorf("%v have connected again, want %v", got, test.broken)
				}
				var ends []string
				if f.With != "" {
					ends = []string{f.Target, f.With}
				}
				if got := s.nemesis.Log()[0].Ends; !slices.Equal(got, ends) {
					s.errorf("FaultRecord.Ends = %v, want %v", got, ends)
				}
			}}
		}
	}
	return cases
}

func (s *fixture) nodesThatLogAfter(start time.Duration) (nodes []string) {
	for _, e := range s.events {
		if e.Kind == trace.Log && e.At > start {
			nodes = append(nodes, e.Node)
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

func TestCheckFirewalls(t *testing.T) {
	const validPorts = "a number from 1 to 65535, or one of echo"
	checkInvalid(t, []invalidFault{
		{`port: "0" is not ` + validPorts, nemesis.Fault{Kind: "reject", Target: "n1", Port: "0"}},
		{`port: "65536" is not ` + validPorts, nemesis.Fault{Kind: "reject", Target: "n1", Port: "65536"}},
		{`port: a fault of kind "kill" takes no port`, nemesis.Fault{Kind: "kill", Target: "n1", Port: "7"}},
		{`connections: "all" is not one of inbound, outbound`, nemesis.Fault{Kind: "reject", Target: "n1", Connections: "all"}},
		{`connections: only a partition of shape "isolate" or of a single link takes it`,
			nemesis.Fault{Kind: "partition", Shape: "halves", Connections: nemesis.Inbound}},
		{`connections: cannot be combined with 'to', which selects packets; name the other end in 'with'`,
			nemesis.Fault{Kind: "partition", Target: "n1", To: "n2", Connections: nemesis.Inbound}},
	})
}

func TestDescribeFirewalls(t *testing.T) {
	for want, f := range map[string]nemesis.Fault{
		"a firewall rejects the inbound connections of n1 on port echo": {
			Kind: "reject", Target: "n1", Port: "echo", Connections: nemesis.Inbound,
		},
		"a firewall drops the outbound connections of n1 with n2": {
			Kind: "partition", Target: "n1", With: "n2", Connections: nemesis.Outbound,
		},
		"a firewall drops the connections of n1 for udp on port 7": {Kind: "partition", Target: "n1", Protocol: "udp", Port: "7"},
		"the link from n1 to n2 is cut on port 7":                  {Kind: "partition", Target: "n1", To: "n2", Port: "7"},
	} {
		if err := topology().Check(f, time.Minute); err != nil {
			t.Errorf("Check(%+v) = %v, want nil", f, err)
		}
		s := topology().Draw([]nemesis.Fault{f}, 1, time.Minute)[0]
		if got := topology().Describe(s, s.Hits); got != want {
			t.Errorf("Describe(%+v) = %q, want %q", f, got, want)
		}
	}
}
