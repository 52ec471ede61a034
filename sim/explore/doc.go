// Package explore searches for failing runs, guided by the states that runs reach.
//
// A case determines a run. Its content is opaque to the explorer: a [Subject] generates, varies and
// runs cases. A run reaches features, which are names of states, such as "a snapshot was installed
// during a partition". A case with a new feature joins the corpus. Cases of the corpus are varied
// further, more often if their features are rare (Böhme, Pham, Roychoudhury: Coverage-based Greybox
// Fuzzing as Markov Chain, CCS 2016, assigns more energy to seeds on rare paths).
//
// A variation is another run from its beginning, so it inherits little of what made its parent rare. A branch
// ([Options.Branch]) repeats the parent's run up to the moment of a rare state instead, and tries another future from
// there (Ecoffet et al.: First return, then explore, Nature 590, 2021). States can also be those of coverage counters
// ([Moment.Blocks]), which need no knowledge of the program.
//
// States too fine to have names, such as sequences of scheduling decisions ([Outcome.Seen]), are
// only counted. They are not a useful guide: a seed determines a whole schedule, so a variation
// inherits nothing of it, and every new seed reaches new sequences. Keeping cases with new
// sequences did not find the bugs in sim/detrt/canary sooner.
//
// Cases are generated in rounds. All cases of a round are generated from the corpus at its beginning, and
// their results are processed in the same order. So an exploration depends only on the subject and
// the number of its first case, and not on the number of parallel runs or their durations.
package explore
