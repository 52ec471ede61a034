// Package page creates the HTML page that shows a run in a browser: a lane for each node, faults as
// bands, operations with their outcomes, messages, and findings.
//
// A [Run] holds what the caller knows about a run; all other data come from the run's trace. [Build]
// combines the two into [Data], and [Write] writes the page.
//
//   - run.go: the input; build.go: its conversion.
//   - data.go: the page's data, as JSON; likelihood.go: the probability of the failure over time.
//   - measures.go: the table and the plots of what the run measured.
//   - events.go: processes, clocks and events of the trace; sample.go: the sampling of long runs.
//   - write.go, browser/: the page itself, which uses no JavaScript library; read.go: the data of a written page.
//
// The page must work offline as a local file, and be fast for a run of ten minutes with tens
// of thousands of operations. So it is a single file (except for [PictureFile]), draws on a canvas, and
// limits the number of operations, messages and events.
package page
