package apimodel

import (
	"bytes"
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"sort"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
)

// The types of commands: the first byte of an entry, which is followed by msgpack.
const (
	registerCommand   = 0
	deregisterCommand = 1
	kvCommand         = 2
	sessionCommand    = 3
	queryCommand      = 5
	tombstoneCommand  = 6
	coordinateCommand = 7
	txnCommand        = 8
	autopilotCommand  = 66
	aclCommand        = 70
	aclBatchCommand   = 72
	guardedCommand    = 73 // wraps a command with the accessor ID of the token that authorized it

	ignoreUnknownFlag = 128 // fsm.IgnoreUnknown: a flag in the type, irrelevant to the model
)

// command is a decoded command of any type, reduced to the fields that the checker uses.
type command struct {
	Op, Datacenter     string
	AsOf, UpTo         uint64
	ServiceID, CheckID string
	CloneOf            string
	guard
	Command      []byte
	DeleteTokens []string

	Entry struct {
		Key, Session       string
		Value              []byte
		Flags, ModifyIndex uint64
	}
	Ops []struct {
		KV    struct{ Key string }
		Check *checkOp
	}
	Session struct{ ID, Name string }
	Query   struct {
		ID      string
		Service struct{ Service string }
		DNS     struct{ TTL string }
	}
	Config       struct{ UpgradeVersionTag string }
	Updates      []coordinate
	Policy, Role *struct{ ID, Description string }
	ACLToken     *struct {
		AccessorID, SecretID, Description string
		CreateTime                        time.Time
	}
	register
}

// guard identifies the token that authorized a command.
type guard struct {
	Accessor    string
	CreateIndex uint64
}

// A version is the initial state, or the state after an entry that changed it.
type version struct {
	state
	index                uint64
	notBefore, committed time.Duration // lower and upper bound on the time of the commit

	outcome                  // the outcome of the client's write; empty if the entry matches no request
	expiredSession string    // the ID of a session that was destroyed without a request of the history
	noOps          []outcome // the outcomes of the following client writes that left the state unchanged
}

// outcome is the model's response to an entry.
type outcome struct {
	signature string
	response  response
}

// replay applies the log to the model, and records in c.versions the state after each entry that changes it.
func (c *checker) replay() error {
	writes := map[string][]*observation{}
	for _, o := range c.ops {
		if o.signature != "" {
			writes[o.signature] = append(writes[o.signature], o)
		}
	}
	c.versions = []version{{state: state{}.clone()}}
	for _, e := range c.Log {
		if err := c.applyEntry(e, writes); err != nil {
			return err
		}
	}
	return nil
}

// applyEntry applies the next entry of the log. writes has the requests that it may come from, by signature.
func (c *checker) applyEntry(e Entry, writes map[string][]*observation) error {
	kind, cmd, err := decode(e.Command, c.handle)
	if err != nil {
		return fmt.Errorf("decode the entry at index %d: %w", e.Index, err)
	}
	if cmd == nil && e.Restored == nil {
		return nil
	}
	last := &c.versions[len(c.versions)-1]
	s := &step{state: last.clone(), inputs: inputs{index: e.Index}}
	next := version{index: e.Index, notBefore: last.notBefore, committed: e.Committed}
	if e.Restored != nil {
		s.restore(c.versions[c.versionAt(*e.Restored)].state)
	} else if requests := writes[callerWith(cmd.Accessor).sign(cmd.identify(kind, &s.inputs))]; len(requests) > 0 {
		s.access, s.logged = c.accessAtCommit(last.state, cmd.guard, requests), true
		next.outcome = outcome{requests[0].signature, s.execute(requests[0].request)}
		next.notBefore = earliestCommit(requests, last.notBefore)
	} else {
		next.expiredSession = c.applyUnmatched(s, kind, cmd, e, writes)
	}
	if next.state = s.state; s.changed {
		c.versions = append(c.versions, next)
	} else if next.signature != "" {
		last.noOps = append(last.noOps, next.outcome)
	}
	return nil
}

// accessAtCommit returns the permissions of a logged write, which is one of the given requests. Its token must be
// the one that the leader saw, and must not have expired before the request.
func (c *checker) accessAtCommit(s state, g guard, requests []*observation) access {
	first := slices.MinFunc(requests, byCall)
	a := s.resolveSecret(first.caller.secret, c.earliestClock(first.Call), c.ACL)
	if t, found := s.tokens[a.accessor]; found && t.CreateIndex != g.CreateIndex {
		return access{unknown: true}
	}
	return a
}

func byCall(a, b *observation) int { return cmp.Compare(a.Call, b.Call) }

// decode decodes a log entry. It returns a nil command for a restore, and if the entry cannot concern the model.
func decode(data []byte, handle *codec.MsgpackHandle) (kind byte, _ *command, _ error) {
	if len(data) == 0 {
		return 0, nil, nil
	}
	switch kind = data[0] &^ ignoreUnknownFlag; kind {
	case registerCommand, deregisterCommand, kvCommand, txnCommand, coordinateCommand, autopilotCommand:
		if !bytes.Contains(data, []byte(Marker)) {
			return kind, nil, nil
		}
	case sessionCommand, queryCommand, tombstoneCommand, aclCommand, aclBatchCommand, guardedCommand:
	default:
		return kind, nil, nil
	}
	var cmd command
	if err := codec.NewDecoderBytes(data[1:], handle).Decode(&cmd); err != nil {
		return kind, nil, err
	}
	if kind != guardedCommand {
		return kind, &cmd, nil
	}
	kind, inner, err := decode(cmd.Command, handle)
	if inner != nil {
		inner.guard = cmd.guard
	}
	return kind, inner, err
}

// identify returns the signature under which to look up the request that a command comes from. It copies the values
// that the leader chose, such as a new ID, to in.
func (cmd *command) identify(kind byte, in *inputs) string {
	in.asOf = cmd.AsOf
	switch kind {
	case registerCommand:
		if cmd.Check == nil { // the API moves a client's Check to Checks, so only the leader sets it
			return cmd.register.signature()
		}
	case deregisterCommand:
		return deregister{cmd.Node, cmd.ServiceID, cmd.CheckID}.signature()
	case kvCommand:
		e := cmd.Entry
		return kvWrite{cmd.Op, e.Key, e.Value, e.Flags, e.ModifyIndex, e.Session}.signature()
	case txnCommand:
		return txnWrite{txn{{KV: &kvWrite{Key: cmd.Ops[0].KV.Key}}}}.signature()
	case sessionCommand:
		if in.id = cmd.Session.ID; cmd.Op == "create" {
			return sessionCreate{Name: cmd.Session.Name}.signature()
		} else if cmd.Datacenter != "" { // the leader's own command for an expired session has no datacenter
			return sessionDestroy{in.id}.signature()
		}
	case queryCommand:
		w := queryWrite{cmd.Op, query{Service: serviceQuery{Service: cmd.Query.Service.Service}, DNS: cmd.Query.DNS}}
		if in.id = cmd.Query.ID; cmd.Op != "create" {
			w.ID = in.id
		}
		return w.signature()
	case autopilotCommand:
		return autopilotWrite{autopilot: autopilot{UpgradeVersionTag: cmd.Config.UpgradeVersionTag}}.signature()
	case aclCommand:
		return cmd.identifyACL(in)
	}
	return ""
}

func (cmd *command) identifyACL(in *inputs) string {
	var kind, description string
	switch t := cmd.ACLToken; {
	case t != nil:
		kind, description, in.id, in.secret, in.now = "token", t.Description, t.AccessorID, t.SecretID, t.CreateTime.UTC()
	case cmd.Policy != nil:
		kind, description, in.id = "policy", cmd.Policy.Description, cmd.Policy.ID
	case cmd.Role != nil:
		kind, description, in.id = "role", cmd.Role.Description, cmd.Role.ID
	}
	switch cmd.Op {
	case "delete":
		return aclDelete{kind, in.id}.signature()
	case "clone":
		return tokenClone{cmd.CloneOf, description}.signature()
	}
	return aclSignature("set", kind, description)
}

// applyUnmatched applies a command that matches no request of the history: one from the leader itself or from a
// client outside the model, or a batch of coordinates. If the command destroys a session, it returns its ID.
func (c *checker) applyUnmatched(s *step, kind byte, cmd *command, e Entry, writes map[string][]*observation) string {
	switch kind {
	case sessionCommand:
		if cmd.Op == "destroy" {
			s.endSession(cmd.Session.ID)
			return cmd.Session.ID
		}
	case txnCommand:
		// The leader marks a node as failed if it has the check serfHealth but no agent.
		if op := cmd.Ops[0].Check; op != nil && op.Check.CheckID == serfHealth && op.Check.Status == critical {
			txn{{Check: &checkOp{"cas", op.Check}}}.apply(s)
		}
	case tombstoneCommand:
		s.reap(cmd.UpTo)
	case coordinateCommand:
		for _, u := range cmd.Updates {
			if slices.ContainsFunc(writes[u.signature()], func(o *observation) bool { return o.Status != http.StatusForbidden }) {
				s.setCoordinate(u)
			}
		}
	case aclBatchCommand:
		for _, id := range cmd.DeleteTokens {
			if t := s.tokens[id]; remove(s, s.tokens, id) && !t.expired(c.Clocks.Epoch.Add(e.Committed+c.Clocks.Offset)) {
				c.violate(Expiry, "the leader deleted the token %s at %v, before it expired", id, e.Committed)
			}
		}
	}
	return ""
}

// earliestCommit returns the earliest time, not before notBefore, at which one of the requests can have been committed.
func earliestCommit(requests []*observation, notBefore time.Duration) time.Duration {
	possible := slices.DeleteFunc(slices.Clone(requests), func(o *observation) bool {
		return o.definite && o.Return < notBefore
	})
	if len(possible) == 0 {
		return notBefore // checkOrder reports this
	}
	return max(notBefore, slices.MinFunc(possible, byCall).Call)
}

// versionAt returns the number of the version that was current at an index.
func (c *checker) versionAt(index uint64) int {
	return sort.Search(len(c.versions), func(i int) bool { return c.versions[i].index > index }) - 1
}

// committedBy returns the number of the last version that is known to have existed at a time.
func (c *checker) committedBy(t time.Duration) int {
	return max(sort.Search(len(c.versions), func(i int) bool { return c.versions[i].committed > t })-1, 0)
}

// newestAt returns the number of the last version that can have existed at a time.
func (c *checker) newestAt(t time.Duration) int {
	return sort.Search(len(c.versions), func(i int) bool { return c.versions[i].notBefore > t }) - 1
}
