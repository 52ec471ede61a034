// Package search finds runs of scenarios that fail, with package explore, and makes them smaller, with package
// shrink.
//
// This part may import the parts of scenarios from report to spec, in the order of scenarios/README.md.
package search
