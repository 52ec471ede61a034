package spec

import (
	"fmt"
	"slices"
	"strings"
)

// Beside the agents and the groups of clients, a run may have these nodes:
//
//   - operator destroys the lock holder's session for the fault expel.
//   - u1-s1 and u1-a1 are workers that compete for the job of the program u1.
//   - resolver queries the DNS of the client agents.
//   - dc1-dns resolves prepared queries with failover. Each of several datacenters has such a client.
//   - key-rotator replaces the gossip key, and tls-prober connects with certificates at the edges of their validity.
//   - listener lists the user events on all agents of the first datacenter.
//   - auditor and driver send the requests of audits and of steps.
//   - probe writes after the faults, until a write succeeds.
//   - reader reads the keys and the bank accounts back at the end.
//   - foreign is the server of an unrelated cluster, for the faults that are named after it.
//
// Most clients use Consul's official Go client.

// MaxAgents is the largest number of client agents. Each has a list of all members, so 1,000 need some gigabytes
// of memory.
const MaxAgents = 1000

// FirstBankClient is the number of the first bank client in histories.
const FirstBankClient = 2000

func serverNames(n int) []string { return numbered("s", n) }
func agentNames(n int) []string  { return numbered("a", n) }

func numbered(prefix string, n int) []string {
	names := make([]string, n)
	for i := range names {
		names[i] = fmt.Sprint(prefix, i+1)
	}
	return names
}

// AgentNames returns the names of the client agents.
func (s Scenario) AgentNames() []string { return agentNames(s.Topology.Agents) }

// ServerNames returns the names of the servers of the first datacenter. The caller must not change the slice.
func (p *Plan) ServerNames() []string { return p.serverNames }

// AgentNames returns the names of the client agents. The caller must not change the slice.
func (p *Plan) AgentNames() []string { return p.agentNames }

// MemberNames returns the names of all agents of the first datacenter, which form its LAN pool. The caller must not
// change the slice.
func (p *Plan) MemberNames() []string { return p.memberNames }

// Endpoints returns the agents to which most clients send requests; see Workload.Via.
func (p *Plan) Endpoints() []string {
	if p.Scenario.Workload.Via == "agents" {
		return p.agentNames
	}
	return p.serverNames
}

// Role returns the role of a node: "server", "agent" (a client agent), "client" (a KV client, a lock contender, a bank
// client, or "probe" and "reader", which write and read after the faults) or "other", such as a watcher.
func (p Plan) Role(node string) string {
	switch {
	case slices.Contains(p.serverNames, node), slices.Contains(p.RemoteServers(), node):
		return "server"
	case slices.Contains(p.agentNames, node):
		return "agent"
	}
	node = strings.TrimPrefix(node, DatacenterName(DatacenterOf(node))+"-")
	var n int
	for _, form := range []string{"c%d", "h%d", "t%d"} {
		if _, err := fmt.Sscanf(node, form, &n); err == nil && node == fmt.Sprintf(form, n) {
			return "client"
		}
	}
	if node == "probe" || node == "reader" {
		return "client"
	}
	return "other"
}

// ClientName returns the node name of the client that has this number in histories.
func (p Plan) ClientName(number int) string {
	clients, contenders := p.Scenario.Topology.Clients, p.Scenario.Workload.Groups[Contenders]
	switch offset := number - clients; {
	case number >= FirstBankClient:
		return fmt.Sprintf("t%d", number-FirstBankClient+1)
	case number >= firstWANClient:
		node, _ := WANClient((number-firstWANClient)/MaxDatacenters, (number-firstWANClient)%MaxDatacenters)
		return node
	case offset <= 0:
		return fmt.Sprintf("c%d", number)
	case offset == 1:
		return "probe"
	case offset == 2:
		return "reader"
	case offset == contenders+3:
		return "operator"
	default:
		return fmt.Sprintf("h%d", offset-2)
	}
}
