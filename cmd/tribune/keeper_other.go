//go:build !linux

package main

import "tribune/impl/cli"

// inKeeper returns env: only on Linux can a process adopt the orphans of its job.
func inKeeper(env cli.Env) cli.Env { return env }
