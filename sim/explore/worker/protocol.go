// Package worker lets a program run the cases of a campaign (docs/harness/ci.md).
//
// A campaign is a search that can be resumed, and run on many machines. The program simctl-campaign stores and
// distributes its work, and treats a case as the text of a file. It starts the program that runs the cases, such as
// simctl or a test binary, with [Variable] in its environment. That program calls [Search.Serve].
//
// The two exchange lines of JSON. The started program writes a [Hello] to file descriptor 4. It then reads values of
// [Request] from descriptor 3, works on them concurrently, and writes a [Response] for each one except an Add. When
// descriptor 3 is closed it abandons its work and exits. An abandoned request has no response.
package worker

import (
	"time"

	"tribune/sim/exercise/untested"
)

// Variable is the name of the environment variable that a campaign sets for the programs that it starts.
const Variable = "TRIBUNE_CAMPAIGN_WORKER"

// Version is the version of the protocol.
const Version = 1

// Hello describes a search. Only programs with equal builds and inputs can work together on a campaign.
type Hello struct {
	Version int
	Name    string // the default name of the campaign
	Build   string // the digest of the program
	Input   string // the digest of everything else that determines the search
}

// Request is a message from the campaign. Exactly one of Add, Run and Shrink is set.
type Request struct {
	ID     uint64  `json:",omitempty"` // zero for Add, which has no response
	Add    *Entry  `json:",omitempty"` // an entry for the corpus from which later cases are generated
	Run    uint64  `json:",omitempty"` // the number of a case to generate and run, from 1
	Shrink *Shrink `json:",omitempty"`
}

// Response has the result of the request with the same ID, or an error.
type Response struct {
	ID     uint64
	Error  string  `json:",omitempty"` // an error of the worker itself, not a failure of the case
	Run    *Result `json:",omitempty"`
	Shrunk *Shrunk `json:",omitempty"`
}

// Entry is a case of the corpus.
type Entry struct {
	Number   uint64
	Case     string
	Features []string // the states that its run reached
}

// Result is the result of a case.
type Result struct {
	Entry   *Entry   `json:",omitempty"` // the case passed, and reached a state that is not in the corpus
	Failure *Failure `json:",omitempty"`
	// Gaps are those of a case that passed, if it has any. It is a pointer so that results can be compared with ==.
	Gaps *[]untested.Gap `json:",omitempty"`
	// Unusual is that of explore.Outcome, for a case that passed.
	Unusual bool `json:",omitempty"`
}

// Failure is a case that fails.
type Failure struct {
	Cause   string // equal for similar failures
	Case    string
	Command string // reproduces the failure once the path of a file that holds Case is appended
	// Diverged reports whether two runs of the case differed. Such a case cannot be shrunk.
	Diverged bool `json:",omitempty"`
}

// Shrink requests a smaller case that fails in the same way.
type Shrink struct {
	Failure Failure
	Limit   time.Duration // real time allowed for shrinking
}

// Shrunk is the result of shrinking.
type Shrunk struct {
	Case        string `json:",omitempty"` // empty if the case was not shrunk
	Description string // what goes wrong in the case, or why it was not shrunk
}
