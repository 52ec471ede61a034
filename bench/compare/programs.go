//go:build linux

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// The names of the systems in the report.
const (
	base         = "Tribune" // all others are compared with it
	consulName   = "Consul"
	etcdName     = "etcd"
	baselineName = "baseline"
)

// A program says where a system comes from.
type program struct {
	name   string
	path   string // of the installed program, or its name in PATH
	source string // if set, the program is built from this directory of the repository instead
	hint   string // how to get it
	// open runs the program at a path to learn its version.
	open func(ctx context.Context, name, path string) (sys system, version string, err error)
}

// peers returns the programs beside Tribune that the options measure, whether or not they are installed.
func (o options) peers() []program {
	peers := []program{{
		name: consulName,
		path: cmp.Or(os.Getenv("CONSUL"), "consul"),
		hint: "Install it from https://developer.hashicorp.com/consul/install, and put it in PATH or set CONSUL to its path.",
		open: openConsul,
	}}
	if o.measuresEtcd() {
		peers = append(peers, o.etcdProgram())
	}
	if o.baseline != "" {
		peers = append(peers, program{
			name: baselineName,
			path: o.baseline,
			hint: "Set -baseline to the path of a build of Tribune.",
			open: openTribune,
		})
	}
	return peers
}

func (o options) etcdProgram() program {
	p := program{
		name: etcdName,
		hint: `Install it from https://etcd.io, or with "go install -C bench/compare/etcd", and put it in PATH or set ETCD to its path.`,
		open: openEtcd,
	}
	switch chosen := os.Getenv("ETCD"); {
	case chosen != "":
		p.path = chosen
	case o.part == partQuick: // a build would take longer than the measurements
		p.path = "etcd"
	default:
		p.source = "bench/compare/etcd"
	}
	return p
}

// addPeers adds the available peers to the study, and notes the others as missing.
func (s *study) addPeers(ctx context.Context) {
	for _, p := range s.peers() {
		if err := s.add(ctx, p); err != nil {
			s.noteMissing(fmt.Sprintf("%s was not measured: %v. %s", p.name, err, p.hint))
		}
	}
}

// add builds a program if it has a source, and adds its system to the study.
func (s *study) add(ctx context.Context, p program) error {
	if p.source != "" {
		fmt.Fprintf(os.Stderr, "building %s from %s; the first build takes minutes\n", p.name, p.source)
		p.path = filepath.Join(s.dir, filepath.Base(p.source))
		if err := build(ctx, p.source, p.path); err != nil {
			return err
		}
	}
	sys, version, err := p.open(ctx, p.name, p.path)
	if errors.Is(err, exec.ErrNotFound) {
		return fmt.Errorf("%s is not in PATH", p.path)
	}
	if err != nil {
		return err
	}
	s.systems = append(s.systems, sys)
	s.versions = append(s.versions, version)
	return nil
}

// build builds the program in a directory of the repository.
func build(ctx context.Context, dir, path string) error {
	root, err := outputLines(ctx, "go", "list", "-m", "-f", "{{.Dir}}", "tribune")
	if err != nil {
		return fmt.Errorf("find the module tribune: %w", err)
	}
	if out, err := exec.CommandContext(ctx, "go", "build", "-C", filepath.Join(root[0], dir), "-o", path).CombinedOutput(); err != nil {
		return fmt.Errorf("build %s: %w\n%s", dir, err, out)
	}
	return nil
}

// outputLines returns the lines that a program prints. There is at least one, even with an error.
func outputLines(ctx context.Context, path string, args ...string) ([]string, error) {
	text, err := exec.CommandContext(ctx, path, args...).Output()
	return strings.Split(strings.TrimSpace(string(text)), "\n"), err
}
