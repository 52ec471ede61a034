//go:build linux

package main

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestPeersOfASelection(t *testing.T) {
	const (
		onlyConsul = "run consul"
		buildsEtcd = "run consul, build bench/compare/etcd"
	)
	for _, c := range []struct {
		options      options
		consul, etcd string // the variables
		want         string
	}{
		{options{part: partQuick}, "", "", "run consul, run etcd"},
		{options{part: partQuick}, "/a", "/b", "run /a, run /b"},
		{options{part: partQuick, only: "site"}, "", "", onlyConsul},
		{options{part: partAll}, "", "", buildsEtcd},
		{options{part: partAll, protect: true}, "", "", buildsEtcd}, // for the paths
		{options{part: partAll, only: "DNS"}, "", "", onlyConsul},
		{options{part: partSummary}, "", "", buildsEtcd},
		{options{part: partSummary}, "", "/b", "run consul, run /b"},
		{options{part: partSite}, "", "/b", "run consul, run /b"},
		{options{part: partSite, only: "frozen", baseline: "/old"}, "", "", "run consul, run /old"},
		{options{part: partSite, only: "frozen|killed"}, "", "", buildsEtcd},
		{options{part: partSite, only: "sick"}, "", "", buildsEtcd},
		{options{part: partSite, only: "multiplier"}, "", "", onlyConsul},
		{options{part: partPaths}, "", "", buildsEtcd},
		{options{part: partPaths, only: "sync"}, "", "", buildsEtcd},
		{options{part: partPaths, only: "rest"}, "", "", onlyConsul},
		{options{part: partPaths, only: "follower"}, "", "", onlyConsul},
		{options{part: partPaths, only: "ACLs and TLS"}, "", "", onlyConsul},
		{options{part: partOperations, only: "consistent"}, "", "", buildsEtcd},
		{options{part: partOperations, protect: true}, "", "", onlyConsul},
	} {
		t.Setenv("CONSUL", c.consul)
		t.Setenv("ETCD", c.etcd)
		var steps []string
		for _, p := range c.options.peers() {
			step := "run " + p.path
			if p.source != "" {
				step = "build " + p.source
			}
			steps = append(steps, step)
		}
		if got := strings.Join(steps, ", "); got != c.want {
			t.Errorf("CONSUL=%q ETCD=%q: peers() of %+v = %q, want %q", c.consul, c.etcd, c.options, got, c.want)
		}
	}
}

// emptyPath hides the machine's programs from the test, and returns the only directory in PATH.
func emptyPath(t *testing.T) string {
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	t.Setenv("CONSUL", "")
	t.Setenv("ETCD", "")
	return dir
}

func TestConsulInPath(t *testing.T) {
	for _, c := range []struct {
		output       string // of consul version
		want         string // the system, or why it is missing
		disablesMesh bool
	}{
		{"Consul v1.7.3", "Consul 1.7.3", false},
		{"Consul v1.21.4-fork\nRevision 1", "Consul 1.21.4-fork", true},
		{"Consul v2.0.0", "Consul 2.0.0", true},
		{"Consul v1.21.0\nTribune v0.6.0", "the program consul is Tribune", false},
		{"usage", `parse the version "usage"`, false},
	} {
		script := "#!/bin/sh\necho '" + c.output + "'\n"
		if err := os.WriteFile(filepath.Join(emptyPath(t), "consul"), []byte(script), 0o700); err != nil {
			t.Fatal(err)
		}
		s := study{options: options{part: partSite, only: "frozen"}}
		s.addPeers(t.Context())
		got := cmp.Or(s.describeSystems(), strings.Join(s.missing, " "))
		if !strings.Contains(got, c.want) {
			t.Errorf("version %q: addPeers() gives %q, want %q", c.output, got, c.want)
		}
		for _, sys := range s.systems {
			command := strings.Join(sys.command([]server{{}}, 0), " ")
			if got := strings.Contains(command, "grpc_tls"); got != c.disablesMesh {
				t.Errorf("version %q: command has grpc_tls = %v, want %v", c.output, got, c.disablesMesh)
			}
		}
	}
}
