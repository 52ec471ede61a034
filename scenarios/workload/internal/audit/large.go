package audit

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"tribune/scenarios/internal/steps"
	"tribune/sim/simnet"
)

var largeValuesAudit = Audit{
	Name: "large-values", Needs: needsServers, MaxDuration: 120 * time.Second, run: auditLargeValues,
	Checks: "a follower that is behind by 5 MB catches up over a link of 2 Mbit/s, and a response that its client does " +
		"not read for 45 s is aborted",
}

func auditLargeValues(a *auditor) {
	const (
		key          = "/v1/kv/large" // only one, since the monitor hashes each state
		values       = 10
		valueSize    = 500_000
		bandwidth    = 2_000_000
		catchUpLimit = 60 * time.Second // three times what the link needs
	)
	leader := a.driver.Resolve(steps.Leader)
	follower := a.driver.Resolve(steps.Follower)
	toFollower := simnet.Of(simnet.TCP, simnet.OneWay([]string{leader}, []string{follower}))
	heal := a.World.Net().Add(simnet.Throttle("slow follower", toFollower, bandwidth))
	for i := range values {
		a.put(leader, key, strings.Repeat(fmt.Sprint(i), valueSize))
	}
	a.put(leader, key, "last")
	last := a.expect(http.StatusOK, leader, "GET "+key, nil).Index
	a.within(catchUpLimit, follower+" has the last value", func() bool {
		return a.try(follower, "GET "+key+"?keys&stale", nil).Index >= last
	})
	heal()

	a.put(leader, key, strings.Repeat("x", valueSize))
	a.node.Do(func() { a.expectAbort(leader, key) })
}

// expectAbort asks for a key that exceeds the buffers of the sockets, deletes it, and reads the response too late.
func (a *auditor) expectAbort(agent, path string) {
	const stall = 45 * time.Second
	conn, err := a.node.Host().Network().Dial(context.Background(), "tcp", agent+":8500")
	if err != nil {
		a.failf("connect to %s: %v", agent, err)
		return
	}
	defer conn.Close()
	fmt.Fprintf(conn, "GET %s HTTP/1.1\r\nHost: %s\r\nX-Consul-Token: %s\r\n\r\n", path, agent, a.driver.ManagementSecret())
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		a.failf("GET %s at %s: %v", path, agent, err)
		return
	}
	a.expect(http.StatusOK, agent, "DELETE "+path, nil)
	a.sleep(stall)
	if n, err := io.Copy(io.Discard, response.Body); err == nil {
		a.failf("GET %s at %s: status %d and all %d bytes after a pause of %v, want an aborted response",
			path, agent, response.StatusCode, n, stall)
	}
}
