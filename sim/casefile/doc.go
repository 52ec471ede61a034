// Package casefile reads and writes scenario and case files: YAML with the fields of a struct as
// its keys.
//
//   - text.go: encodings and line endings.
//   - syntax.go: syntax errors and the limits of a file.
//   - decode.go, constraints.go, duration.go: reading YAML into a struct, and the values that keys accept.
//   - units.go: units and commas in numbers; json.go: values of any form.
//   - set.go: changing keys of a file from a command line.
//   - suggest.go: "did you mean" suggestions for misspelled words and keys.
//   - write.go: writing.
//
// An error of Read is one line with the file and, where they apply, the line number, the key and its valid values.
//
// This part may import the parts of sim from the world to detrt, in the order of ARCHITECTURE.md.
package casefile
