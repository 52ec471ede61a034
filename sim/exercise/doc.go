// Package exercise summarizes what a run exercised, and what it was meant to exercise and did not. Checks pass
// easily on a run in which little happened, so this summary is reported with their verdicts.
//
// Package [untested] decides when the warnings of many runs fail a test.
//
// Package untested, below it, finds what all runs of a search have missed.
//
// This part may import the parts of sim from nemesis to detrt, in the order of ARCHITECTURE.md.
package exercise
