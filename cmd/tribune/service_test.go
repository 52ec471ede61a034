package main

import (
	"strings"
	"testing"
	"time"

	"tribune/harness/lab"
	"tribune/impl/cli"
)

func TestServiceStopsReloadsAndLeavesOnRequest(t *testing.T) {
	for _, c := range []struct {
		name     string
		args     string
		requests []request
		status   int
		want     []string // expected output, in this order
		unwanted string
	}{
		{"a server stays a member", "-server -bootstrap -data-dir /data", []request{requestNone, requestStop}, 0,
			[]string{"Consul agent running!", "stopping", "==> Stopped."}, "==> Gracefully leaving"},
		{"a server configured to leave", "-server -bootstrap -data-dir /data -hcl skip_leave_on_interrupt=false",
			[]request{requestStop}, 0,
			[]string{"stopping", "==> Gracefully leaving", "==> Stopped."}, "Reloading"},
		{"a reload", "-server -bootstrap -data-dir /data", []request{requestReload, requestStop}, 0,
			[]string{"==> Reloading configuration...", "stopping", "==> Stopped."}, "==> Gracefully leaving"},
		{"a start that fails", "-server", nil, 1, []string{"data_dir cannot be empty"}, "stopping"},
	} {
		t.Run(c.name, func(t *testing.T) {
			lab.Test(t, func(t *testing.T, _ *lab.Lab) {
				var out lab.Output
				env := cli.Env{Stdout: &out, Stderr: &out}
				requests := make(chan request, len(c.requests))
				go func() {
					for _, r := range c.requests {
						time.Sleep(time.Minute)
						requests <- r
					}
				}()
				status := serve(env, append([]string{"agent"}, strings.Fields(c.args)...), requests, func(r request) request {
					return r
				}, func() {
					_, _ = out.Write([]byte("stopping\n"))
				})
				time.Sleep(2 * time.Minute) // memberlist and raft do not wait for all their goroutines
				if status != c.status {
					t.Errorf("serve(agent %s) = %d, want %d", c.args, status, c.status)
				}
				rest := out.String()
				for _, want := range c.want {
					_, after, found := strings.Cut(rest, want)
					if !found {
						t.Errorf("serve(agent %s) printed\n%s\nwant %q, in the order %q",
							c.args, out.String(), want, c.want)
						break
					}
					rest = after
				}
				if strings.Contains(out.String(), c.unwanted) {
					t.Errorf("serve(agent %s) printed\n%s\nwant no %q", c.args, out.String(), c.unwanted)
				}
			})
		})
	}
}
