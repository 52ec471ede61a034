package isolation

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"tribune/linearizability"
)

// A Txn is a transaction, as its client saw it.
type Txn struct {
	ID int // anomalies name transactions by it
	// Client and Node, to which the client sent it, only appear in the texts of anomalies.
	Client int
	Node   string
	// Session identifies its connection, and matters only for SessionOrder. The transactions of a session do not overlap.
	// If their times are equal, their order is that of the history.
	Session int
	// Call is a time before its beginning, and Return one after its end. All clients must use the same clock.
	Call, Return time.Duration
	// Outcome is OK if it has committed, Failed if it certainly never will, and otherwise Unknown.
	Outcome linearizability.Outcome
	Error   string // for the texts of anomalies
	// Steps are its requests that succeeded, and any put that failed.
	Steps []Step
	// Settled, if positive, is a time before which it must see all commits, whatever the Order. Give it to final reads that
	// have waited for the replicas: without real time, a lost commit would pass as a read that lags. It is at most Call.
	Settled time.Duration
}

// Action is the kind of a step.
type Action string

// The actions.
const (
	Get    Action = "get"
	Put    Action = "put"
	Delete Action = "delete"
	Scan   Action = "scan"
)

// A Step is a request within a transaction, with its response.
type Step struct {
	Action  Action
	Key     string
	To      string  `json:",omitempty"` // a scan covers the keys from Key to just before To, in the order of their bytes
	Value   string  `json:",omitempty"` // what a put wrote or a get found; "": the get found nothing
	Entries []Entry `json:",omitempty"` // what a scan found, in any order
	// Replaces is the value that a put has replaced, if the database shows that, as it does for an append to a list.
	// It counts as a get just before the put.
	Replaces *string `json:",omitempty"`
}

// An Entry is a key with its value.
type Entry struct{ Key, Value string }

// String describes the step, as in "get k=v".
func (s Step) String() string {
	switch s.Action {
	case Scan:
		entries := make([]string, len(s.Entries))
		for i, e := range s.Entries {
			entries[i] = e.Key + "=" + e.Value
		}
		return "scan " + s.Key + " to " + s.To + " [" + strings.Join(entries, " ") + "]"
	case Delete:
		return "delete " + s.Key
	}
	text := string(s.Action) + " " + s.Key + "=" + cmp.Or(s.Value, nothing)
	if s.Replaces != nil {
		text += " in place of " + cmp.Or(*s.Replaces, nothing)
	}
	return text
}

// nothing stands for the value of a missing key.
const nothing = "(nothing)"

// Describe describes steps, separated by semicolons.
func Describe(steps []Step) string {
	texts := make([]string, len(steps))
	for i, s := range steps {
		texts[i] = s.String()
	}
	return strings.Join(texts, "; ")
}

// String describes the transaction, with its steps and its outcome.
func (t Txn) String() string {
	who := fmt.Sprintf("client %d", t.Client)
	if t.Node != "" {
		who += " on " + t.Node
	}
	end := "committed"
	switch t.Outcome {
	case linearizability.Failed:
		end = "aborted"
	case linearizability.Unknown:
		end = "outcome unknown"
	}
	if t.Error != "" {
		end += " (" + strings.ReplaceAll(t.Error, "\n", "; ") + ")"
	}
	return fmt.Sprintf("%s, %.6f s to %.6f s: %s; %s", who, t.Call.Seconds(), t.Return.Seconds(), Describe(t.Steps), end)
}

func (t *Txn) isAcknowledged() bool { return t.Outcome == linearizability.OK }
func (t *Txn) hasFailed() bool      { return t.Outcome == linearizability.Failed }

// validate returns an error for a transaction that is malformed in itself.
func (t *Txn) validate() error {
	switch {
	case !t.isAcknowledged() && !t.hasFailed() && t.Outcome != linearizability.Unknown:
		return fmt.Errorf("the outcome is %q, want ok, failed or unknown", t.Outcome)
	case t.isAcknowledged() && t.Return < t.Call:
		return fmt.Errorf("it returns at %v, before its call at %v", t.Return, t.Call)
	case t.Settled > 0 && t.Settled > t.Call:
		return fmt.Errorf("its field Settled is %v, after its call at %v", t.Settled, t.Call)
	}
	for i := range t.Steps {
		if err := t.Steps[i].validate(); err != nil {
			return fmt.Errorf("step %d: %w", i, err)
		}
	}
	return nil
}

func (s *Step) validate() error {
	switch {
	case s.Action != Get && s.Action != Put && s.Action != Delete && s.Action != Scan:
		return fmt.Errorf("the action is %q, want get, put, delete or scan", s.Action)
	case s.Action != Put && s.Replaces != nil:
		return fmt.Errorf("a %s has Replaces, which is only for a put", s.Action)
	case s.Action != Scan && (s.To != "" || len(s.Entries) > 0):
		return fmt.Errorf("a %s has To or Entries, which are only for a scan", s.Action)
	case s.Action != Scan && s.Key == "":
		return fmt.Errorf("a %s has no key", s.Action)
	case s.Action == Put && s.Value == "":
		return errors.New("a put has no value")
	case (s.Action == Delete || s.Action == Scan) && s.Value != "":
		return fmt.Errorf("a %s has a value, which is only for a get or a put", s.Action)
	case s.Action == Scan && s.To <= s.Key:
		return fmt.Errorf("a scan from %q to %q covers no key: To must come after Key", s.Key, s.To)
	}
	for _, e := range s.Entries {
		if e.Value == "" {
			return fmt.Errorf("a scan found the key %q without a value", e.Key)
		}
	}
	return nil
}
