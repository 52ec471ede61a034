// Package shrink reduces a failing case as long as it still fails.
//
// The content of a case is opaque to it. Options.Candidates lists smaller cases, the largest reduction first. The
// first one that fails replaces the case, and the search continues from there until none of the
// list fails. The result is then minimal with respect to the list (Zeller, Hildebrandt: Simplifying
// and Isolating Failure-Inducing Input, TSE 2002; MacIver, Donaldson: Test-Case Reduction via
// Test-Case Generation, ECOOP 2020).
//
// This part may import the parts of sim from casefile to detrt, in the order of ARCHITECTURE.md.
package shrink
