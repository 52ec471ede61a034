package format_test

import (
	"slices"
	"strings"
	"testing"

	"tribune/scenarios/plan/format"
)

// invalidCase is a test case: a scenario text that Parse must reject with an error that contains want.
type invalidCase struct{ name, text, want string }

func TestParseRejectsInvalidScenarios(t *testing.T) {
	cases := slices.Concat(invalidFiles(), invalidFaultsAndChecks(), invalidBoundsAndModels(), invalidBranches())
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			_, err := format.Parse("x.yaml", []byte(c.text))
			if err == nil {
				t.Fatalf("Parse(%q) succeeded, want an error with %q", c.text, c.want)
			}
			if !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "\n") {
				t.Errorf("Parse(%q) =\n%v\nwant one line with\n%s", c.text, err, c.want)
			}
		})
	}
}

func invalidFiles() []invalidCase {
	return []invalidCase{
		{"an unknown key", "topology:\n  server: 3\n", `x.yaml:2: unknown key "server"; did you mean "servers"?`},
		{"a duration without a unit", "duration: 60\n",
			`x.yaml:1: duration takes a duration with a unit, such as 300ms, 10s or 5m, not "60"`},
		{"a node that does not exist", "faults:\n  - kind: kill\n    target: s9\n",
			`x.yaml:3: target: there is no server "s9"`},
		{"no servers", "topology:\n  servers: 0\n", "x.yaml:2: topology.servers"},
		{"too many servers", "topology: {servers: 100000000000}\nfaults: [{kind: kill}]\n", "x.yaml:1: topology.servers"},
		{"too many agents", "topology: {agents: 100000000000}\n", "x.yaml:1: topology.agents"},
		{"too many servers to explore", "explore: {servers: [1, 100000000000]}\n", "x.yaml:1: explore.servers"},
		{"a file with only comments", "# nothing\n", "x.yaml: there are only comments or document markers in it"},
		{"invalid YAML", "{{{", "x.yaml:1: "},
		{"a name that is a path", "seed: 1\nname: ../up\n",
			`x.yaml:2: name: "../up" is used in file names, so it must not contain a slash`},
		{"a name with a slash", "name: a/b\n", `x.yaml:1: name: "a/b" is used in file names`},
		{"a name with a space", "name: two words\n", `x.yaml:1: name: "two words" is used in file names`},
		{"a name with a leading dot", "name: .git\n", `x.yaml:1: name: ".git" is used in file names`},
		{"a negative snapshot threshold", "agent: {raft_snapshot_threshold: -1}\n",
			"x.yaml:1: agent.raft_snapshot_threshold: -1 is not between 0 and"},
		{"a short verify interval", "agent:\n  raft_verify_interval: 10ms\n",
			"x.yaml:2: agent.raft_verify_interval: 10ms is less than 1s"},
		{"negative trailing logs", "agent:\n  raft_trailing_logs: -1\n",
			"x.yaml:2: agent.raft_trailing_logs: -1 is not between 0 and"},
		{"a zero rate", "workload: {rate: 0}\n",
			`x.yaml:1: workload.rate: 0 operations per second; it must be more than 0 and at most 10000`},
	}
}

func invalidFaultsAndChecks() []invalidCase {
	return []invalidCase{
		{"a kind of fault that does not exist", "faults:\n  - kind: kil\n", `did you mean "kill"?`},
		{"a loss rate above 1", "faults:\n  - {kind: loss, rate: 2}\n", "x.yaml:2: rate: 2 is not a probability"},
		{"a fault that does nothing", "faults:\n  - {kind: loss}\n", `needs rate, duplicate or reorder`},
		{"a link that is never up", "faults:\n  - {kind: flap, target: s1, by: 2s, period: 1s}\n", "never up"},
		{"a clock rate below the minimum", "faults:\n  - {kind: clock-drift, target: s1, rate: 0.01}\n",
			"x.yaml:2: rate: 0.01 of true time"},
		{"a drift that is too small", "faults:\n  - {kind: clock-drift, target: s1, rate: 1.000001}\n",
			"x.yaml:2: rate: 1.000001 of true time rounds to 1"},
		{"a network loss above 1", "network: {loss: 2}\n", "x.yaml:1: network.loss"},
		{"a parameter of another kind of fault", "faults:\n  - {kind: kill, target: s1, size: 3}\n",
			`a fault of kind "kill" takes no size`},
		{"a parameter that is missing", "faults:\n  - {kind: gray, target: s1}\n", `a fault of kind "gray" needs size`},
		{"health sessions without client agents", "workload: {contenders: 2, sessions: health}\n",
			`x.yaml:1: workload.sessions: health needs client agents`},
		{"an unknown kind of session", "workload: {sessions: healt}\n", `did you mean "health"?`},
		{"an unknown trigger", "faults:\n  - kind: kill\n    target: here\n    on: electd\n",
			"x.yaml:4: on: there is no trigger \"electd\""},
		{"a trigger with an interval", "faults:\n  - {kind: kill, target: here, on: elected, every: 2s}\n",
			"x.yaml:2: every: "},
		{`target "here" without a trigger`, "faults:\n  - {kind: kill, target: here}\n",
			"x.yaml:2: target: \"here\""},
		{"expel without contenders", "faults:\n  - {kind: expel}\n",
			`x.yaml:2: a fault of kind "expel" needs contenders or programs; set workload.contenders`},
		{"a clock jump of the lock holder",
			"workload: {contenders: 2}\nfaults:\n  - {kind: clock-jump, by: 1s, target: holder}\n",
			`x.yaml:3: target: the holder of the lock can only be paused`},
		{"checks.behind without default reads", "workload: {reads: stale}\nchecks: {behind: 2s}\n",
			`x.yaml:2: checks.behind needs reads: default`},
		{"checks.locks violated without contenders", "checks: {locks: violated}\n",
			`x.yaml:1: checks.locks: violated needs contenders; set workload.contenders`},
		{"checks.exclusive violated without contenders", "checks:\n  exclusive: violated\n",
			`x.yaml:2: checks.exclusive: violated needs contenders; set workload.contenders`},
		{"checks.transactions violated without bank clients", "checks: {transactions: violated}\n",
			`x.yaml:1: checks.transactions: violated needs bank_clients; set workload.bank_clients`},
		{"checks.bounds without client agents", "checks: {bounds: holds}\n",
			`x.yaml:1: checks.bounds needs client agents`},
		{"a negative outage", "checks: {outage: -1s}\n", "x.yaml:1: checks.outage: -1s is negative"},
		{"a negative checks.behind", "workload: {reads: default}\nchecks: {behind: -1s}\n",
			"x.yaml:2: checks.behind: -1s is negative"},
		{"a schedule that does not exist", "schedule: {kind: pc, depth: 3}\n",
			`x.yaml:1: schedule: "pc" is not one of shuffle, walk, pct`},
		{"a depth without pct", "seeds: 1\nschedule:\n  depth: 3\n",
			"x.yaml:3: schedule: only pct has a depth"},
	}
}

func invalidBoundsAndModels() []invalidCase {
	return []invalidCase{
		{"reversed bounds", "name: x\nexplore:\n  servers: [7, 3]\n",
			"x.yaml:3: explore.servers: [7 3] is not a minimum and a maximum, between 1 and 21, such as [2, 5]"},
		{"bounds that are one number", "explore: {rate: [5]}\n",
			"x.yaml:1: explore.rate: [5] is not a minimum and a maximum in operations per second"},
		{"bounds without a unit", "explore:\n  sync: [1, 20]\n",
			`x.yaml:2: an entry of explore.sync takes a duration with a unit, such as 300ms, 10s or 5m, not "1"`},
		{"an upper bound that disk.sync does not allow", "explore:\n  sync: [1s, 3h]\n", "x.yaml:2: explore.sync: 3h"},
		{"a zero lower bound", "explore:\n  skew: [0s, 1s]\n",
			"x.yaml:2: explore.skew: [0s 1s] is not a minimum and a maximum, more than 0"},
		{"a kind to explore that does not exist", "explore:\n  faults: [0, 3]\n  kinds: [partition, kil]\n",
			`x.yaml:3: explore.kinds: "kil" is not one of`},
		{"an unknown trigger to explore", "explore: {on: [electd]}\n", `did you mean "elected"?`},
		{"a target to explore that does not exist", "explore: {targets: [s9]}\n",
			`x.yaml:1: explore.targets: "s9" is not one of`},
		{"an unknown key under explore", "explore:\n  server: [3, 5]\n",
			`x.yaml:2: unknown key "server"; did you mean "servers"?`},
		{"a model that does not exist", "network: {model: moon}\n", `no network model is called "moon"`},
	}
}
