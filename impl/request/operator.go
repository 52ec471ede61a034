package request

import (
	"time"

	"tribune/impl/api"
)

// RaftLeader returns the address of the leader's server port, or "" if it is unknown.
func RaftLeader() Method[api.QueryOptions, string] {
	return Method[api.QueryOptions, string]{
		Name: api.MethodRaftLeader, Kind: Read, AnyServer: true,
	}
}

// Confirmation returns the age of a server's last confirmation; see package cutoff.
func Confirmation() Method[api.QueryOptions, time.Duration] {
	return Method[api.QueryOptions, time.Duration]{
		Name: "Status.Confirmation", Kind: Read, AnyServer: true,
	}
}

// RaftPeers returns the addresses of the servers in the raft group.
func RaftPeers() Method[api.QueryOptions, []string] {
	return Method[api.QueryOptions, []string]{
		Name: api.MethodRaftPeers, Kind: Read, AnyServer: true,
	}
}

// RaftConfiguration lists the servers of the raft group.
func RaftConfiguration() Method[api.QueryOptions, api.RaftConfiguration] {
	return Method[api.QueryOptions, api.RaftConfiguration]{
		Name: api.MethodRaftConfiguration, Kind: Read, Unlimited: true,
	}
}

// RaftVerify compares the data of the servers. It may wait for a round, the pause after that, and its own round.
func RaftVerify() Method[api.QueryOptions, api.RaftVerification] {
	return Method[api.QueryOptions, api.RaftVerification]{
		Name: api.MethodRaftVerify, Kind: Read, Slow: true,
	}
}

// RemovePeer removes a server from the raft group. The leader adds it back if it is still alive.
func RemovePeer() Method[api.RaftPeerRequest, api.WriteResponse] {
	return Method[api.RaftPeerRequest, api.WriteResponse]{
		Name: api.MethodRemovePeer, Kind: Write, Unlimited: true,
	}
}

// TransferLeadership hands leadership to the server with the given ID, or without an ID to the most up-to-date
// other voter.
func TransferLeadership() Method[api.RaftPeerRequest, api.WriteResponse] {
	return Method[api.RaftPeerRequest, api.WriteResponse]{
		Name: api.MethodTransferLeadership, Kind: Write, Unlimited: true,
	}
}

// Autopilot returns the settings of autopilot.
func Autopilot() Method[api.QueryOptions, api.AutopilotConfig] {
	return Method[api.QueryOptions, api.AutopilotConfig]{
		Name: api.MethodAutopilot, Kind: Read, Unlimited: true,
	}
}

// SetAutopilot changes the settings of autopilot.
func SetAutopilot() Method[api.AutopilotApplyRequest, api.AutopilotApplyResponse] {
	return Method[api.AutopilotApplyRequest, api.AutopilotApplyResponse]{
		Name: api.MethodSetAutopilot, Kind: Write, Unlimited: true,
	}
}

// GroupHealth returns the health of the servers in the raft group.
func GroupHealth() Method[api.QueryOptions, api.GroupHealth] {
	return Method[api.QueryOptions, api.GroupHealth]{
		Name: api.MethodGroupHealth, Kind: Read, Unlimited: true,
	}
}

// Usage counts the nodes, services and instances in the catalog.
func Usage() Method[api.QueryOptions, api.UsageResponse] {
	return Method[api.QueryOptions, api.UsageResponse]{
		Name: api.MethodUsage, Kind: BlockingRead,
	}
}
