package fsm

import (
	"fmt"
	"strings"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"tribune/impl/api"
	"tribune/impl/internal/restore"
)

// String returns the command's name.
func (t Type) String() string {
	switch t &^ IgnoreUnknown {
	case RegisterType:
		return "register"
	case DeregisterType:
		return "deregister"
	case KVSType:
		return "kv"
	case SessionType:
		return "session"
	case QueryType:
		return "query"
	case TombstoneType:
		return "tombstone"
	case CoordinateType:
		return "coordinates"
	case TxnType:
		return "txn"
	case CriticalTimeType:
		return "critical time"
	case AuthorityType:
		return "root certificate"
	case AutopilotType:
		return "autopilot"
	case ACLType:
		return "acl"
	case ACLBootstrapType:
		return "acl bootstrap"
	case ACLBatchType:
		return "acl batch"
	case GuardedType:
		return "guarded"
	case RestoreType:
		return "restore"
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
	details, err := describe(t&^IgnoreUnknown, codec.NewDecoderBytes(command[1:], newHandle()))
	if err != nil {
		return fmt.Sprintf("%v, which cannot be decoded: %v", t, err)
	}
	return strings.TrimSpace(t.String() + " " + details)
}

func describe(t Type, d *codec.Decoder) (string, error) {
	switch t {
	case RegisterType:
		var r api.RegisterRequest
		err := d.Decode(&r)
		return describeRegistration(r), err
	case DeregisterType:
		var r api.DeregisterRequest
		err := d.Decode(&r)
		return join(r.Node, labeled("service", r.ServiceID), labeled("check", r.CheckID)), err
	case KVSType:
		var r api.KVApplyRequest
		err := d.Decode(&r)
		return describeKV(r), err
	case SessionType:
		var r api.SessionApplyRequest
		err := d.Decode(&r)
		return join(string(r.Op), r.Session.ID, labeled("of", r.Session.Node), labeled("ttl", r.Session.TTL)), err
	case QueryType:
		var r api.QueryApplyRequest
		err := d.Decode(&r)
		return join(string(r.Op), r.Query.ID, r.Query.Name), err
	case TombstoneType:
		var r ReapRequest
		err := d.Decode(&r)
		return fmt.Sprintf("up to %d", r.UpTo), err
	case CoordinateType:
		var r api.CoordinateBatch
		err := d.Decode(&r)
		return fmt.Sprintf("(updates: %d)", len(r.Updates)), err
	case AuthorityType:
		var r api.CAInstallRequest
		err := d.Decode(&r)
		return labeled("of cluster", r.Root.Domain), err
	case TxnType:
		var r api.TxnRequest
		err := d.Decode(&r)
		return fmt.Sprintf("(operations: %d)", len(r.Ops)), err
	case ACLType:
		var r api.ACLApplyRequest
		err := d.Decode(&r)
		return describeACL(r), err
	case GuardedType:
		var g Guarded
		err := d.Decode(&g)
		return join(Describe(g.Command), labeled("by", g.Accessor)), err
	case RestoreType:
		var c restore.Command
		err := d.Decode(&c)
		return join(string(c.Op), c.ID), err
	}
	return "", nil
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
