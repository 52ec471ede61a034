package page

// Version is the version of the format of Data. It increases when the meaning of a field changes.
const Version = 1

// Data is the page's data, a block of JSON in the element with the ID "data", which other
// programs may read. Times and durations are nanoseconds of virtual time, unless stated
// otherwise; times count from the start of the simulation. Nodes, texts and operations are referred to by
// their indices in Nodes, Texts and Ops.
type Data struct {
	Version     int             `json:"version"`
	Run         Facts           `json:"run"`
	Verdicts    []Verdict       `json:"verdicts"`
	Warnings    []string        `json:"warnings,omitempty"` // see Run.Warnings
	Remarks     []string        `json:"remarks,omitempty"`
	Nodes       []Node          `json:"nodes"`
	Faults      []Fault         `json:"faults"`
	Lives       []StateInterval `json:"lives"`  // the states of the nodes' processes over time
	Reigns      []RoleInterval  `json:"reigns"` // the roles of the nodes, such as leadership terms
	Clocks      []Clock         `json:"clocks"`
	Ops         Table           `json:"ops"`
	Events      Table           `json:"events"`
	Messages    Table           `json:"messages"`
	Sample      Sample          `json:"sample"`
	Texts       []string        `json:"texts"`
	Settings    string          `json:"settings"` // the scenario or case that reproduces the run, as YAML
	Plan        string          `json:"plan"`     // a description of the run, with the planned faults
	Steps       string          `json:"steps,omitempty"`
	Replay      []Command       `json:"replay"`
	Picture     string          `json:"picture,omitempty"`      // porcupine's HTML page
	PictureFile string          `json:"picture_file,omitempty"` // its file name, if it is too large for the page
	Died        *Death          `json:"died,omitempty"`         // set if the run's process ended without a result

	Likelihood *Likelihood `json:"likelihood,omitempty"` // set if the likelihood of the failure was measured
	Measures   Measures    `json:"measures,omitzero"`
	Notes      []string    `json:"notes,omitempty"` // see Run.Notes
	Tour       []Phase     `json:"tour,omitempty"`  // in the order of time
}

// Death describes a run whose process crashed or was killed before it had a result.
type Death struct {
	Cause  string `json:"cause"`  // one line
	End    string `json:"end"`    // how the process ended
	Output string `json:"output"` // the beginning and the end of the process's output
}

// Facts identify a run and hold its statistics. Done, Refused and Unknown do not count transactions or lock operations.
type Facts struct {
	Scenario    string `json:"scenario"`
	About       string `json:"about"`
	Seed        uint64 `json:"seed,string"` // a string, since JavaScript numbers have only 53 bits of precision
	OK          bool   `json:"ok"`
	Fingerprint string `json:"fingerprint"`
	Virtual     int64  `json:"virtual"`  // duration of the run
	Healed      int64  `json:"healed"`   // the end of the fault phase
	Took        int64  `json:"took"`     // elapsed real time
	Happened    uint64 `json:"happened"` // number of events that the event queue ran; 0 if unknown
	Memory      uint64 `json:"memory"`   // peak memory of the process, in bytes; 0 if unknown
	Done        int    `json:"done"`     // number of operations that returned a result: Done or Unmet
	Refused     int    `json:"refused"`  // number that failed and had no effect
	Unknown     int    `json:"unknown"`  // number whose outcome is unknown

	Mutant  string `json:"mutant,omitempty"`  // the deliberate bug that the system had
	Options string `json:"options,omitempty"` // the other options of the command that changed the run
}

// Verdict is the result of a check.
type Verdict struct {
	Check    string    `json:"check"`
	Means    string    `json:"means"` // what the check verifies
	Expected string    `json:"expected"`
	Got      string    `json:"got"`
	OK       bool      `json:"ok"`
	Text     string    `json:"text"`
	Findings []Finding `json:"findings,omitempty"`
}

// Finding is a violation: its description, and the operations involved. Ops holds operation IDs in a [Run],
// and rows of Data.Ops in [Data].
type Finding struct {
	Kind string `json:"kind"`
	Text string `json:"text"`
	At   int64  `json:"at"`
	Ops  []int  `json:"ops,omitempty"` // the operation with the impossible result comes first
	// Truncated is set if later findings about the same key are left out.
	Truncated bool `json:"truncated,omitempty"`
	// Cycle says why each of the first operations must come before the next; see linearizability.Anomaly.
	Cycle []string `json:"cycle,omitempty"`
}

// Node is a lane of the timeline.
type Node struct {
	Name  string `json:"name"`
	Role  string `json:"role"` // server, agent, client or other
	Group string `json:"group,omitempty"`
}

// Fault is an injected fault.
type Fault struct {
	From  int64  `json:"from"`
	Until int64  `json:"until"`
	Kind  string `json:"kind"`
	Text  string `json:"text"`
	Nodes []int  `json:"nodes"`

	Class string  `json:"class,omitempty"` // see Injection
	Sides [][]int `json:"sides,omitempty"` // the groups of nodes that a partition separates
}

// Phase is a part of the tour that ends a run: a lap, or a chore.
type Phase struct {
	From  int64  `json:"from"`
	Until int64  `json:"until"`
	Name  string `json:"name"` // "lap", or a short name such as "reboot"
	Text  string `json:"text"`
}

// StateInterval is an interval in which a node was in one state: up, paused or down.
type StateInterval struct {
	Node  int    `json:"node"`
	From  int64  `json:"from"`
	Until int64  `json:"until"`
	State string `json:"state"`
	Why   string `json:"why"` // the event that caused it

	Release string `json:"release,omitempty"` // of the node's latest process, in a run with two releases
}

// RoleInterval is an interval in which a node had a role, such as a leadership term.
type RoleInterval struct {
	Node  int    `json:"node"`
	From  int64  `json:"from"`
	Until int64  `json:"until"`
	Term  uint64 `json:"term"` // 0 where there are no terms
	Role  string `json:"role"`
}

// Clock is the offset of a node's clock at the time At, and its rate until the node's next Clock.
type Clock struct {
	Node   int     `json:"node"`
	At     int64   `json:"at"`
	Offset int64   `json:"offset"`
	Rate   float64 `json:"rate"` // relative to true time; 1 is accurate
}

// Table holds rows of numbers; Columns names their fields. Unlike JSON objects, rows do not repeat
// the field names, which keeps the pages of long runs small.
type Table struct {
	Columns []string  `json:"columns"`
	Rows    [][]int64 `json:"rows"`
}

// Sample describes which of the run's operations, messages and events the page includes.
type Sample struct {
	AllMessages bool     `json:"all_messages"`
	AllEvents   bool     `json:"all_events"`
	Ops         int      `json:"ops"` // number of operations in the run
	Messages    int      `json:"messages"`
	Events      int      `json:"events"`
	Windows     []Window `json:"windows"` // intervals whose messages are included, sorted by time
}

// Window is an interval, and the reason for choosing it.
type Window struct {
	From  int64  `json:"from"`
	Until int64  `json:"until"`
	Why   string `json:"why"`
}

// Command is a shell command.
type Command struct {
	Line  string `json:"line"`
	About string `json:"about"`
}

// opColumns names the columns of Data.Ops: "what" is the request, and "answer" the response. In all tables, a
// column of texts or nodes holds indices in Texts or Nodes, and -1 for none.
func opColumns() []string {
	return []string{"node", "kind", "key", "outcome", "call", "took", "server", "what", "answer", "error"}
}

// eventColumns names the columns of Data.Events. The level is 0 (debug), 1 (info), 2 (warning) or 3 (error).
func eventColumns() []string { return []string{"at", "node", "kind", "level", "text"} }

// messageColumns names the columns of Data.Messages. "fate" is the reason for a drop, or -1 if the message arrived.
// For a dropped message, "sent" is the time of the drop.
func messageColumns() []string {
	return []string{"sent", "took", "from", "to", "bytes", "protocol", "fate"}
}
