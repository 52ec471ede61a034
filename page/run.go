package page

import (
	"fmt"
	"strings"
	"time"

	"tribune/linearizability"
	"tribune/sim/likelihood"
)

// Run is the part of a page's input that is not in the trace. It refers to nodes by name, and to
// operations by their ID.
type Run struct {
	Facts    Facts
	Verdicts []Verdict
	// Warnings and Remarks are what the terminal prints beside the verdicts, and the page shows with them at its top. A
	// run with warnings is not shown as a clean pass. Of a text with several lines, only the first is shown at once.
	Warnings []string
	Remarks  []string
	Ops      []Op
	Faults   []Injection
	Reigns   []Lead // the roles of the nodes, such as leadership terms
	Clocks   []Start
	Tour     []Phase // may be empty
	// Role returns the role of a node: server, agent, client or other. The page's timeline has a lane for each
	// node, and sorts the lanes of a group in this order.
	Role func(node string) string
	// Group returns the heading, such as a datacenter, under which the lane of a node is shown. It may be nil.
	Group func(node string) string

	Settings string // the text of a scenario or case file that reproduces the run
	Plan     string // a description of the run; may be empty
	Steps    string // the steps of the run as lines for the shell; may be empty
	// Replay has commands for further analysis. The page adapts the first "simctl trace" command and the first
	// "simctl debug" command (or else the "goto 0s" of a -harness.debug option) to the selected time.
	Replay  []Command
	Picture string // porcupine's HTML page; may be empty
	Died    *Death // set if the run's process ended without a result
	// Likelihood shows how likely the failure was over time; it may be empty.
	Likelihood likelihood.Curve
	Measures   Measures // may be empty
	// Notes say where the run did less, or something else, than its settings may seem to say.
	Notes []string
}

// Op describes an operation of a client.
type Op struct {
	ID             int    // unique in the run
	Client, Server string // node names; Server may be empty
	Kind, Key      string
	Outcome        string // Done, Unmet, Refused or Unknown
	Call, Return   time.Duration
	What, Answer   string // descriptions of the request and of its response
	Error          string
}

// Outcomes of operations in the page.
const (
	Done    = "done"              // it succeeded
	Unmet   = "condition not met" // it returned a result, but its condition failed
	Refused = "refused"           // it failed and had no effect
	Unknown = "unknown"           // it may or may not have taken effect
)

// Outcome converts an operation's outcome. A successful one is Unmet if conditionMet is false.
func Outcome(o linearizability.Outcome, conditionMet bool) string {
	switch {
	case o == linearizability.Failed:
		return Refused
	case o == linearizability.Unknown:
		return Unknown
	case !conditionMet:
		return Unmet
	}
	return Done
}

// OfKey converts a key/value operation of a history to an [Op].
func OfKey(client string, o linearizability.Op) Op {
	conditional := o.Kind == linearizability.CAS || o.Kind == linearizability.DeleteCAS
	what, result := describeOp(o)
	return Op{
		ID:      o.ID,
		Client:  client,
		Server:  o.ServedBy,
		Kind:    string(o.Kind),
		Key:     o.Key,
		Outcome: Outcome(o.Outcome, o.Done || !conditional),
		Call:    o.Call, Return: o.Return, What: what, Answer: result, Error: o.Error,
	}
}

// describeOp describes an operation on a key and its result.
func describeOp(o linearizability.Op) (what, result string) {
	switch o.Kind {
	case linearizability.Get:
		what = "get " + o.Key
		if o.Mode != "" {
			what += " (" + o.Mode + ")"
		}
	case linearizability.Put:
		what = fmt.Sprintf("put %s = %s", o.Key, o.Value)
	case linearizability.CAS:
		what = fmt.Sprintf("put %s = %s if its index is %d", o.Key, o.Value, o.Index)
	case linearizability.DeleteCAS:
		what = fmt.Sprintf("delete %s if its index is %d", o.Key, o.Index)
	default:
		what = strings.TrimSpace(fmt.Sprintf("%s %s", o.Kind, o.Key))
		if o.Value != "" {
			what += " = " + o.Value
		}
	}
	switch {
	case o.Outcome != linearizability.OK:
	case o.Kind == linearizability.Get && !o.Found:
		result = "nothing"
	default:
		result = o.Seen
		if o.SeenAt > 0 {
			result += fmt.Sprintf(" at index %d", o.SeenAt)
		}
	}
	return what, result
}

// Injection describes an injected fault. Until is 0 if it lasted until the end of the run.
type Injection struct {
	At, Until time.Duration
	Kind      string
	Nodes     []string
	Text      string
	Sides     [][]string // the groups of nodes that a partition separates
	Class     string     // decides the colour: network, process, disk, clock or action; "": other
}

// Lead is an interval in which a node had a role, such as leader: the input for a [RoleInterval]. Term is 0
// for systems without terms.
type Lead struct {
	Node, Role string
	At, Until  time.Duration
	Term       uint64
}

// Start is the initial state of a node's clock: its offset, and its rate relative to true time.
type Start struct {
	Node   string
	Offset time.Duration
	Rate   float64
}
