//go:build linux

package main

import (
	"slices"
	"strings"
)

// The parts of a study.
const (
	partAll        = "all"
	partOperations = "operations" // each operation, with clients at all servers
	partPaths      = "paths"      // see paths.go, clientagent.go and recovery.go
	partSite       = "site"       // see site.go, disruptions.go and sickleader.go
	partSummary    = "summary"    // what ../README.md shows of paths and site, with only one round of the recoveries
	partQuick      = "quick"      // a sample of the summary that takes under three minutes, beside the installed peers
)

// includes reports whether the chosen part includes op, which belongs to the given part.
func (o options) includes(part string, op operation) bool {
	switch o.part {
	case partAll:
		return true
	case partSummary:
		return part != partOperations && op != tenfoldLoad
	case partQuick:
		return slices.Contains([]operation{sequentialWrite, concurrentWrite, followerRead, staleLoad}, op)
	}
	return o.part == part
}

// selects reports whether the options select an operation of a part.
func (o options) selects(part string, op operation) bool {
	name := strings.ToLower(string(op))
	texts := strings.Split(strings.ToLower(o.only), "|")
	matches := slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(name, text) })
	return matches && o.includes(part, op)
}

// selectedOperations returns the operations to measure.
func (o options) selectedOperations() []operation {
	return slices.DeleteFunc(operations(), func(op operation) bool { return !o.selects(partOperations, op) })
}

// measuresEtcd reports whether the options select a request that etcd supports, on a cluster without protection.
func (o options) measuresEtcd() bool {
	for _, op := range etcdDisruptions() {
		if o.selects(partSite, op) {
			return true
		}
	}
	var unprotected []operation
	if !o.protect {
		unprotected = o.selectedOperations()
	}
	for _, p := range o.selectedPaths(plainSetup, slowDiskSetup, agentSetup) {
		unprotected = append(unprotected, p.op)
	}
	supported := etcdAPI{}.requests()
	return slices.ContainsFunc(unprotected, func(op operation) bool { return supported[op] != nil })
}
