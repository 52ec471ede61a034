package main

import (
	"encoding/xml"
	"fmt"
	"os"
)

type junitSuites struct {
	XMLName xml.Name   `xml:"testsuites"`
	Suite   junitSuite `xml:"testsuite"`
}

type junitSuite struct {
	Name     string      `xml:"name,attr"`
	Tests    int         `xml:"tests,attr"`
	Failures int         `xml:"failures,attr"`
	Time     string      `xml:"time,attr"`
	Cases    []junitCase `xml:"testcase"`
}

type junitCase struct {
	Class   string        `xml:"classname,attr"`
	Name    string        `xml:"name,attr"`
	Failure *junitFailure `xml:"failure"`
	Out     string        `xml:"system-out,omitempty"`
}

type junitFailure struct {
	Message string `xml:"message,attr"`
	Text    string `xml:",chardata"`
}

// writeJUnit writes a JUnit report: one test for the search, a failed test for each gap that all cases share, and one
// for each finding with the text of its smallest case. dir is the directory with the files of the cases.
func writeJUnit(file string, s status, dir string) error {
	suite := junitSuite{Name: s.Name, Time: fmt.Sprintf("%.3f", s.Elapsed.Seconds()), Failures: len(s.Findings),
		Cases: []junitCase{{Class: s.Name, Name: "search", Out: s.summary()}}}
	if s.Err != nil {
		suite.Cases[0].Failure = &junitFailure{Message: s.Err.Error()}
		suite.Failures++
	}
	for _, g := range s.Untested {
		failure := &junitFailure{Message: s.UntestedHeading(), Text: g.String()}
		suite.Cases = append(suite.Cases, junitCase{Class: s.Name, Name: g.Text, Failure: failure})
		suite.Failures++
	}
	for _, g := range s.Findings {
		suite.Cases = append(suite.Cases, junitCase{Class: s.Name, Name: g.Cause, Failure: &junitFailure{
			Message: fmt.Sprintf("%s failed, first case %d", count(g.Cases, "case"), g.Number),
			Text:    g.Replay(dir) + "\n\n" + g.files()[g.File()],
		}})
	}
	suite.Tests = len(suite.Cases)
	text, err := xml.MarshalIndent(junitSuites{Suite: suite}, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(file, fmt.Appendf(nil, "%s%s\n", xml.Header, text), 0o644)
}
