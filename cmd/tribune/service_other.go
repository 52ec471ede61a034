//go:build !windows

package main

import "tribune/impl/cli"

// runAsService does nothing: except on Windows, a service starts like any other program.
func runAsService(cli.Env, []string) (status int, ok bool) { return 0, false }
