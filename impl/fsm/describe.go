package fsm

import (
	"fmt"
	"strings"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"tribune/impl/api"
	"tribune/impl/fsm/aclstate"
	"tribune/impl/fsm/restore"
)

// String returns the command's name.
func (t Type) String() string {
	if c, known := commands()[t&^IgnoreUnknown]; known {
		return c.name
	}
	return fmt.Sprintf("type %d", byte(t))
}

// Describe summarizes a command of the raft log: its name and, for most types, the main fields of its request,
// or the error from decoding them. It omits KV values.
func Describe(command []byte) string {
	if len(command) == 0 {
		return "empty"
	}
	t := Type(command[0])
	c, known := commands()[t&^IgnoreUnknown]
	if !known {
		return t.String()
	}
	details, err := c.describe(codec.NewDecoderBytes(command[1:], newHandle()))
	if err != nil {
		return fmt.Sprintf("%s, which cannot be decoded: %v", c.name, err)
	}
	return join(c.name, details)
}

func describeDeregistration(r api.DeregisterRequest) string {
	return join(r.Node, labeled("service", r.ServiceID), labeled("check", r.CheckID))
}

func describeSession(r api.SessionApplyRequest) string {
	return join(string(r.Op), r.Session.ID, labeled("of", r.Session.Node), labeled("ttl", r.Session.TTL))
}

func describeQuery(r api.QueryApplyRequest) string {
	return join(string(r.Op), r.Query.ID, r.Query.Name)
}

func describeReap(r ReapRequest) string { return fmt.Sprintf("up to %d", r.UpTo) }

func describeCoordinates(r api.CoordinateBatch) string {
	return fmt.Sprintf("(updates: %d)", len(r.Updates))
}

func describeRoot(r api.CAInstallRequest) string { return labeled("of cluster", r.Root.Domain) }

func describeTxn(r api.TxnRequest) string { return fmt.Sprintf("(operations: %d)", len(r.Ops)) }

func describeGuarded(g Guarded) string { return join(Describe(g.Command), labeled("by", g.Accessor)) }

func describeRestore(c restore.Command) string { return join(string(c.Op), c.ID) }

// describeACL names the object of an ACL command, without its secret.
func describeACL(r api.ACLApplyRequest) string {
	switch {
	case r.ACLToken != nil:
		return join(string(r.Op), "token", r.ACLToken.AccessorID)
	case r.Policy != nil:
		return join(string(r.Op), "policy", r.Policy.ID, r.Policy.Name)
	case r.Role != nil:
		return join(string(r.Op), "role", r.Role.ID, r.Role.Name)
	}
	return string(r.Op)
}

func describeMethod(r api.ACLMethodRequest) string {
	switch {
	case r.Method != nil:
		return join(string(r.Op), r.Method.Name)
	case r.Rule != nil:
		return join(string(r.Op), "rule", r.Rule.ID, labeled("of", r.Rule.AuthMethod))
	}
	return string(r.Op)
}

func describeLogin(l aclstate.Login) string {
	return join(labeled("token", l.Token.AccessorID), labeled("of", l.Token.AuthMethod))
}

func describeRegistration(r api.RegisterRequest) string {
	parts := []string{r.Node}
	if r.Service != nil {
		parts = append(parts, labeled("service", r.Service.ID))
	}
	checks := r.Checks
	if r.Check != nil {
		checks = append(checks, *r.Check)
	}
	for _, c := range checks {
		parts = append(parts, labeled("check", c.CheckID), c.Status)
	}
	return join(parts...)
}

func describeKV(r api.KVApplyRequest) string {
	text := join(string(r.Op), r.Entry.Key)
	if r.Op == api.KVCAS || r.Op == api.KVDeleteCAS {
		text += fmt.Sprintf(" if at index %d", r.Entry.ModifyIndex)
	}
	return join(text, labeled("session", r.Entry.Session))
}

func labeled(label, name string) string {
	if name == "" {
		return ""
	}
	return label + " " + name
}

func join(parts ...string) string {
	var nonEmpty []string
	for _, p := range parts {
		if p != "" {
			nonEmpty = append(nonEmpty, p)
		}
	}
	return strings.Join(nonEmpty, " ")
}
