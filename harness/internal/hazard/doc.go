// Package hazard generates the faults of the cases of a search. It adds to the random faults of package nemesis those that
// bugs with a narrow window need, and keeps them all within the targets of the test.
//
// Faults come about in two ways. A hazard, such as a crash at an operation on a file, is drawn at random and added to an ordinary
// case; each has a row in the table of kinds.go. A plan, such as a marathon, is a sequence that chance would hardly ever draw,
// and replaces the ordinary faults.
//
// The same number must always give the same case. So keep the names of the random streams and the order of the draws, and give
// a new hazard a stream of its own.
package hazard
