// Package explore searches for failing runs, guided by the states that runs reach.
//
// A case determines a run. Its content is opaque to the explorer: a [Subject] generates, varies and
// runs cases. A run reaches features, which are names of states, such as "a snapshot was installed
// during a partition". A passing case with a new feature joins the corpus. Cases of the corpus are
// varied further, more often if their features are rare (Böhme, Pham, Roychoudhury: Coverage-based Greybox
// Fuzzing as Markov Chain, CCS 2016, does so for inputs on rare paths).
//
// A variation diverges from its parent at the start of the run, so it seldom reaches the parent's rare states. A branch
// ([Options.Branch]) instead repeats the parent's run up to the moment of a rare state, and tries another future from
// there (Ecoffet et al.: First return, then explore, Nature 590, 2021). Code coverage counters can also serve as
// features ([trace.Moment.Blocks]); they need no knowledge of the program.
//
// States too fine-grained to name, such as sequences of scheduling decisions ([Outcome.Seen]), are
// only counted. They are not a useful guide: a seed determines a whole schedule, so a variation
// inherits nothing of its parent's schedule, and nearly every seed reaches new sequences. Keeping cases
// with new sequences did not find the bugs in sim/detrt/canary sooner.
//
// Cases are generated in rounds. All cases of a round are generated from the corpus as it was when the round
// began, and their results are processed in the order of their numbers. So an exploration is determined by the
// subject, the cases passed to [Explorer.Add] and [Explorer.Seed], and the options. It does not depend on
// Options.Parallel or on how long runs take. Those only decide how early the cases of a [Planner] and of a [Supplementer] run.
//
// Below it are worker, which runs cases for a search on many machines, and watchdog, which names the case that holds up a
// search.
//
// This part may import the parts of sim from likelihood to detrt, in the order of ARCHITECTURE.md.
package explore
