package workload

import "errors"

// failingClient is a client whose first step finds a mismatch.
type failingClient struct{}

func (failingClient) Step() error             { return errors.New("a mismatch") }
func (failingClient) Finish() (string, error) { return "", nil }

// agentFuzzerCanaries only show that violations are reported. The responses that must be rejected are in the tests of
// the packages agentmodel and dnsmodel.
func agentFuzzerCanaries() map[string]func(*run) {
	return map[string]func(*run){
		"model of DNS": func(r *run) {
			(&agentFuzzers{Env: r.Env}).run(&loop{client: failingClient{}, dns: true, waitsFor: "a response"})
		},
		"model of an agent, never finished": func(r *run) {
			l := &loop{waitsFor: "the catalog"}
			(&agentFuzzers{Env: r.Env, loops: []*loop{l}}).Settle(nil)
		},
	}
}
