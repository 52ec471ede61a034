package levels_test

import (
	"testing"

	"tribune/scenarios/verdict/levels"
)

func TestAllowedGrowthOfLevels(t *testing.T) {
	if reason := levels.DescribeLeaks(map[string]levels.Level{},
		map[string]levels.Level{levels.Server: {Goroutines: 800, Streams: 200}}, 4, 0); reason != "" {
		t.Errorf("DescribeLeaks() without initial levels = %q, want empty", reason)
	}
	start := map[string]levels.Level{levels.Server: {Goroutines: 80, Streams: 20, Watched: 40},
		levels.Agent: {Goroutines: 40, Streams: 3}}
	for _, c := range []struct {
		name   string
		end    map[string]levels.Level
		ok     bool
		agents int
	}{
		{"unchanged, without watches", map[string]levels.Level{levels.Server: {Goroutines: 80, Streams: 20},
			levels.Agent: start[levels.Agent]}, true, 0},
		{"lower", map[string]levels.Level{levels.Server: {Goroutines: 8, Streams: 2}}, true, 0},
		{"a new leader", map[string]levels.Level{levels.Server: {Goroutines: 80 + 28, Streams: 20 + 20}}, true, 0},
		{"connections of client agents",
			map[string]levels.Level{levels.Server: {Goroutines: 80 + 28 + 400, Streams: 20 + 20 + 100}}, true, 100},
		{"an agent connected to all servers",
			map[string]levels.Level{levels.Agent: {Goroutines: 40 + 4*6, Streams: 3 + 4}}, true, 0},
		{"more connections than client agents", map[string]levels.Level{levels.Server: {Streams: 20 + 21 + 100}}, false,
			100},
		{"leaked streams", map[string]levels.Level{levels.Server: {Goroutines: 80, Streams: 20 + 21}},
			false, 0},
		{"a leaked watch", map[string]levels.Level{levels.Server: {Watched: 1}}, false, 0},
		{"leaked goroutines", map[string]levels.Level{levels.Agent: {Goroutines: 40 + 37}}, false, 0},
		{"leaked goroutines with many client agents",
			map[string]levels.Level{levels.Agent: {Goroutines: 40 + 37}}, false, 100},
	} {
		if reason := levels.DescribeLeaks(start, c.end, 4, c.agents); (reason == "") != c.ok {
			t.Errorf("%s: DescribeLeaks() = %q, want acceptable (empty result) = %t", c.name, reason, c.ok)
		}
	}
}

func TestLevelsAreMeasuredWithoutAnInitialSample(t *testing.T) {
	var l levels.Levels
	if ok, text := levels.New(3).Released(&l); !ok || !l.Asked {
		t.Errorf("Released() = %t, %q with Asked = %t; want true with Asked = true", ok, text, l.Asked)
	}
}

func TestAllowedMemory(t *testing.T) {
	const state = 1 << 20
	for _, c := range []struct {
		name          string
		server, agent uint64
		members       int
		fits          bool
	}{
		{"nothing runs", 0, 0, 0, true},
		{"typical usage", levels.ServerMemory/2 + state, levels.AgentMemory / 2, 0, true},
		{"three copies of the state", levels.ServerMemory + levels.States*state, 0, 0, true},
		{"a server above its limit", levels.ServerMemory + levels.States*state + 1, 0, 0, false},
		{"an agent above its limit", 0, levels.AgentMemory + 1, 0, false},
		{"an agent that knows many members", 0, levels.AgentMemory + 9*levels.MemberMemory, 9, true},
		{"an agent that keeps former members", 0, levels.AgentMemory + 10*levels.MemberMemory, 9, false},
	} {
		held := map[string]uint64{levels.Server: c.server, levels.Agent: c.agent}
		m := levels.Memory{State: state, Members: c.members, Held: held}
		if reason := m.Above(); (reason == "") != c.fits {
			t.Errorf("%s: Above() = %q, want within the limits (empty result) = %t", c.name, reason, c.fits)
		}
	}
}

func TestStreamsRaiseOnlyAClientAgentsMemoryLimit(t *testing.T) {
	const servers = 7
	const streams = servers + 3 // the further ones have leaked
	const agentLimit = levels.AgentMemory + servers*levels.StreamMemory
	for _, c := range []struct {
		kind string
		held uint64
		fits bool
	}{
		{levels.Agent, agentLimit, true},
		{levels.Agent, agentLimit + 1, false},
		{levels.Server, levels.ServerMemory + 1, false},
	} {
		m := levels.Memory{AgentStreams: streams, Servers: servers, Held: map[string]uint64{c.kind: c.held}}
		if reason := m.Above(); (reason == "") != c.fits {
			t.Errorf("Above() with %d bytes per %s = %q, want within the limits (empty result) = %t",
				c.held, c.kind, reason, c.fits)
		}
	}
}
