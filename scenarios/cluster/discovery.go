package cluster

import (
	"context"
	"fmt"
	"time"

	"tribune/impl/host"
	"tribune/sim"
)

// discoveryProgram is the program through which client agents find the servers; see spec.Agent.Discovery.
const discoveryProgram = "find-servers"

// commandFunc simulates the commands of a machine.
type commandFunc = func(context.Context, host.Command) (status int, err error)

// withDiscovery adds discoveryProgram to the commands of a client agent's machine. Like the inventory of a cloud it lags:
// for each process of the agent, it is wrong once or twice before it prints the servers.
func (c *Cluster) withDiscovery(agent string, others commandFunc) commandFunc {
	runs := map[int]int{} // by the number of the process
	return func(ctx context.Context, command host.Command) (int, error) {
		if command.Args[0] != discoveryProgram {
			return others(ctx, command)
		}
		process := c.World.Node(agent).Starts()
		runs[process]++
		run := runs[process]
		r := sim.Stream(c.Plan.Seed, fmt.Sprint("discovery of ", agent, " ", process, " ", run))
		select {
		case <-ctx.Done():
			return 0, ctx.Err()
		case <-time.After(time.Duration(50+r.IntN(500)) * time.Millisecond):
		}
		var addresses []any
		switch wrong := r.IntN(4); {
		case run > 2 || run == 2 && r.IntN(2) == 0:
			for _, server := range c.Plan.ServerNames() {
				addresses = append(addresses, c.AddressOf(server))
			}
		case wrong == 0:
			_, err := fmt.Fprintln(command.Stderr, "rate limit exceeded")
			return 1, err
		case wrong == 1: // a server that was replaced
			addresses = append(addresses, Address(0, len(c.Plan.Servers)+1)[0])
		case wrong == 2: // a server whose address this machine has inherited
			addresses = append(addresses, agent+":8301")
		default: // no server is listed yet
		}
		_, err := fmt.Fprintln(command.Stdout, addresses...)
		return 0, err
	}
}
