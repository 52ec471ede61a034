// Package report writes the result of a run, in human-readable and machine-readable forms: a page for the browser
// (report.html), plain text, JSON, JUnit XML, and the data for a replay.
//
//   - report.go: writing a report; dir.go: its files, and reading them; run.go: the run that it describes.
//   - amend.go: failures that are known only after the report was written.
//   - text.go: the text; describe.go: verdicts and operations in words.
//   - build.go: the data for package page.
//   - crash.go: the result of a crashed run, from its trace.
//   - machine.go: verdicts as JSON and JUnit XML.
//
// Package debug, below it, opens a run in the debugger.
//
// This part may import the parts of scenarios from runner to spec, in the order of scenarios/README.md.
package report
