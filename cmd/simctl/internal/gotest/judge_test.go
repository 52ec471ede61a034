package gotest

import (
	"testing"

	"tribune/cmd/simctl/internal/testbed"
)

func TestMissingFeatureExcusesOnlyItsOwnFailures(t *testing.T) {
	const lease = "an optional command of fcntl (command 1024)"
	for _, c := range []struct {
		feature, message string
		want             bool
	}{
		{"memfd_create", "a_test.go:7: function not implemented", true},
		{"memfd_create", "a_test.go:7: got 2, want 3", false},
		{"memfd_create", "a_test.go:7: truncate: invalid argument", false},
		{lease, "a_test.go:7: take the lease: invalid argument", true},
		{lease, "a_test.go:7: got 2, want 3", false},
		{"an optional address family (family 40)", "a_test.go:7: address family not supported by protocol", true},
		{"ICMP sockets", "a_test.go:7: socket: permission denied", true},
		{"multicast", "a_test.go:7: open log: permission denied", false},
		{"multicast", "a_test.go:7: setsockopt: protocol not available", true},
		{"multicast", "a_test.go:7: Failed to bind to any multicast port", true},
		{"multicast", "a_test.go:7: no multicast socket is open", true},
		{"multicast", "multicast_test.go:7: got 2, want 3", false},
		{"multicast", "a_test.go:7: cannot parse: the multicast flag is false", false},
	} {
		run := transcript{lacks: []lack{{testbed.Lack{Kind: testbed.Feature, Name: c.feature}, []string{"TestA"}}}}
		if _, got := run.lackOf("TestA", c.message); got != c.want {
			t.Errorf("lackOf(%q) without %s is evident: %t, want %t", c.message, c.feature, got, c.want)
		}
	}
}
