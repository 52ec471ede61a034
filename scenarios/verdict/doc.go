// Package verdict defines the result of a run and checks it.
//
//   - result.go: the result, as a run's process sends it and a report keeps it.
//   - check.go: the checks; history.go: the checks of operation histories; verdict.go: their verdicts.
//   - durable.go: the check for lost writes; limits.go: the limits on measures; omissions.go: what the checks left out.
//   - progress.go: the check for writes during faults.
//   - exercised.go: what the run exercised, and what it did not; steps.go: the result of a stepwise run.
//   - tour.go: the course of the tour.
//   - invariants.go: the names of violated invariants.
//
// docs/reference/measures.md lists all checks with their sources. To add one:
//
//   - call Result.problems in check.go or history.go, and add a canary to verdict_test.go;
//   - describe the check there and in docs/scenarios/checks.md, and give it a row in scenarios/spec/checks;
//   - if a scenario may expect violations, add a field to Checks in scenarios/spec/scenario.go, with its default in
//     defaults.go, and update draw.Sensitive.
//
// Below it are levels, which detects leaks, and outage, which finds the longest time without a write.
//
// Of scenarios, this part may import only model and spec.
package verdict
