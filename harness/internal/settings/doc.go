// Package settings notices if a test describes another system than its runs have. A run takes its system from the Systems of
// TestMain, in a process without the test's flags and environment. So both sides describe their system with a [Describer], and a
// [Sampling] compares the results.
//
// The test's values are not handed to the run instead: System.Main is a function of each start, the clients would keep other
// keys than the nodes, and a saved case would replay another system. Nor does a run describe its own system, since a call of
// Main there means that a node starts. A separate process does.
package settings
