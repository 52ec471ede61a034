package audit

import (
	"bufio"
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"time"

	"tribune/scenarios/workload/steps"
	"tribune/sim/simnet"
)

var largeValuesAudit = Audit{
	Name: "large-values", Needs: needsServers, MaxDuration: 120 * time.Second, run: auditLargeValues,
	Checks: "a follower that is behind by 5 MB catches up over a link of 2 Mbit/s, and a response that its client does " +
		"not read for 45 s is aborted, unless it is a snapshot",
}

func auditLargeValues(a *auditor) {
	const (
		key          = "/v1/kv/large"   // only one, since the monitor hashes each state
		ballast      = "/v1/kv/ballast" // one compressed value would fit into the buffers of the sockets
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

	a.put(leader, key, incompressible(valueSize))
	a.put(leader, ballast, incompressible(valueSize))
	a.node.Do(func() { a.readLate(leader, key) })
	a.expect(http.StatusOK, leader, "DELETE "+ballast, nil)
}

// incompressible returns size bytes of text that a snapshot's compression shortens little.
func incompressible(size int) string {
	random := make([]byte, base64.StdEncoding.DecodedLen(size))
	_, _ = rand.NewChaCha8([32]byte{}).Read(random) // never fails
	return base64.StdEncoding.EncodeToString(random)
}

// readLate asks for a key that exceeds the buffers of the sockets, and for a snapshot. It deletes the key, and reads
// both responses after a pause that only a snapshot may have.
func (a *auditor) readLate(agent, path string) {
	const stall = 45 * time.Second
	value, closeValue := a.beginResponse(agent, path)
	defer closeValue()
	snapshot, closeSnapshot := a.beginResponse(agent, "/v1/snapshot")
	defer closeSnapshot()
	if value == nil || snapshot == nil {
		return
	}
	a.expect(http.StatusOK, agent, "DELETE "+path, nil)
	a.sleep(stall)
	if n, err := io.Copy(io.Discard, value.Body); err == nil {
		a.failf("GET %s at %s: status %d and all %d bytes after a pause of %v, want an aborted response",
			path, agent, value.StatusCode, n, stall)
	}
	if n, err := io.Copy(io.Discard, snapshot.Body); err != nil || snapshot.StatusCode != http.StatusOK {
		a.failf("GET /v1/snapshot at %s: status %d, %d bytes and %v after a pause of %v, want the whole archive",
			agent, snapshot.StatusCode, n, err, stall)
	}
}

// beginResponse sends a GET request on a connection of its own, and reads the response's header. After a failure,
// which it reports, the response is nil.
func (a *auditor) beginResponse(agent, path string) (_ *http.Response, closeConn func()) {
	conn, err := a.node.Host().Network().Dial(context.Background(), "tcp", agent+":8500")
	if err != nil {
		a.failf("connect to %s: %v", agent, err)
		return nil, func() {}
	}
	fmt.Fprintf(conn, "GET %s HTTP/1.1\r\nHost: %s\r\nX-Consul-Token: %s\r\n\r\n", path, agent, a.driver.ManagementSecret())
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		a.failf("GET %s at %s: %v", path, agent, err)
	}
	return response, func() { _ = conn.Close() }
}
