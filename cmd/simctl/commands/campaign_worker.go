package commands

import (
	"context"
	"errors"
	"fmt"
	"time"

	"tribune/cmd/simctl/internal/cmdline"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/search"
	"tribune/scenarios/spec"
	"tribune/sim/explore/worker"
	"tribune/sim/launch"
)

// serveCampaign runs cases of a scenario for the campaign that has started this process. The mutant, if any, is
// already compiled into this binary; its name only labels the campaign and the suggested commands.
func serveCampaign(ctx context.Context, scenario spec.Scenario, mutant string) error {
	build, err := launch.Identity("")
	if err != nil {
		return err
	}
	name := scenario.Name
	if scenario.Storm && scenario.Focused() {
		name += "-" + scenario.Focus
	}
	if mutant != "" {
		name += "-" + mutant
	}
	return worker.Search[spec.Scenario]{
		Name: name, Build: build, Input: string(format.Write(scenario, "")),
		Subject: search.Subject{From: scenario},
		Format:  format.Write,
		Parse:   parseCampaignCase,
		Shrink:  shrinkCampaignCase,
		Command: func(s spec.Scenario, diverged bool) string {
			if diverged {
				return fmt.Sprintf("simctl prove -seeds %d..%[1]d%s", s.Seed, cmdline.MutantOption(mutant))
			}
			return "simctl run" + cmdline.MutantOption(mutant)
		},
	}.Serve(ctx)
}

func parseCampaignCase(text []byte) (spec.Scenario, error) {
	s, err := format.Parse("case", text)
	if err != nil {
		return spec.Scenario{}, err
	}
	return *s, nil
}

// shrinkCampaignCase shrinks a failing case; its first and last runs ignore limit. It executes one run at a time,
// since it counts as one of the worker's -parallel runs.
func shrinkCampaignCase(ctx context.Context, s spec.Scenario, _ string,
	limit time.Duration) (spec.Scenario, string, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	smallest, r, err := search.Shrinking{Parallel: 1}.Shrink(ctx, s)
	if errors.Is(err, search.ErrStopped) {
		return smallest, search.Describe(r) + "\nShrinking ended early; simctl shrink continues it.", nil
	}
	return smallest, search.Describe(r), err
}
