package draw

import (
	"reflect"
	"testing"

	"tribune/impl/config"
	"tribune/scenarios/spec"
)

func TestSmallSizesChangeNothingElse(t *testing.T) {
	for seed := range uint64(100) {
		got := withSmallSizes(spec.Defaults(), seed)
		if err := config.ValidateSizes(config.Sizes(got.Agent.Sizes)); err != nil {
			t.Errorf("withSmallSizes(seed %d) has invalid sizes: %v", seed, err)
		}
		got.Agent.Sizes = spec.AgentSizes{}
		if !reflect.DeepEqual(got, spec.Defaults()) {
			t.Errorf("withSmallSizes(seed %d) = %+v without the sizes, want the scenario unchanged", seed, got)
		}
		stepwise := spec.Defaults()
		stepwise.Steps = []spec.Step{{HTTP: "GET /v1/kv/a"}}
		if got := withSmallSizes(stepwise, seed).Agent.Sizes; got != (spec.AgentSizes{}) {
			t.Errorf("withSmallSizes(a stepwise run, seed %d) has the sizes %v, want none", seed, got)
		}
	}
}
