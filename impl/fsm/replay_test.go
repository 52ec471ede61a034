package fsm_test

import (
	"crypto/sha256"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"tribune/impl/fsm"
)

// object is a request in the form that it has in the log, so that it can have fields that a release does not know.
type object = map[string]any

// commandSource generates commands whose effects differ between the write rules of releases 0.1.0 and 0.2.0.
type commandSource struct{ *rand.Rand }

func (w commandSource) pick(values ...any) any { return values[w.IntN(len(values))] }

func (w commandSource) nodeName() any { return w.pick("n1", "n1", "N1", "n2") }

func (w commandSource) checkID() any { return w.pick("c1", "c2", "C2", "serfHealth") }

func (w commandSource) sessionID() any { return w.pick("s1", "s2", "s3") }

func (w commandSource) node(meta string) object {
	const id = "00000000-0000-0000-0000-00000000000"
	return object{
		"Node": w.nodeName(), "ID": w.pick("", "", id+"a", id+"a", id+"A", id+"b"), "Address": "10.0.0.1",
		meta: w.pick(nil, nil, object{}, object{"k": "v"}),
	}
}

func (w commandSource) service() object {
	return object{
		"ID": w.pick("web1", "db1"), "Service": w.pick("web", "web", "db"), "Tags": w.pick(nil, []string{}),
		"Weights": w.pick(nil, nil, object{"Passing": 1, "Warning": -1}),
	}
}

func (w commandSource) check(node any) object {
	return object{
		"Node": node, "CheckID": w.checkID(), "Status": w.pick("passing", "passing", "passing", "critical"),
		"ServiceID": w.pick("", "", "", "web1"), "Type": w.pick("", "session"), "Definition": object{"SessionName": "one"},
	}
}

func (w commandSource) command() (fsm.Type, object) {
	switch n := w.IntN(16); {
	case n < 6:
		r := w.node("NodeMeta")
		r["SkipNodeUpdate"], r["Replace"], r["Service"] = w.IntN(4) == 0, w.IntN(8) == 0, w.pick(nil, w.service())
		r["Checks"] = []object{w.check(""), w.check("")}[:w.IntN(3)]
		return fsm.RegisterType, r
	case n < 7:
		return fsm.DeregisterType, object{"Node": w.nodeName(), "ServiceID": w.pick("", "web1"), "CheckID": w.pick("", "c1")}
	case n < 11:
		checks := []any{w.checkID()}
		return fsm.SessionType, object{
			"Op":      w.pick("create", "create", "create", "destroy"),
			"Session": object{"ID": w.sessionID(), "Name": "one", "Node": w.nodeName(), "NodeChecks": checks, "Checks": checks, "LockDelay": 2 * time.Minute},
			"AsGiven": object{"Checks": checks, "LockDelay": time.Hour},
		}
	case n < 13:
		return fsm.KVSType, object{"Op": "lock", "AsOf": 1 << 30, "Entry": object{"Key": "k", "Session": w.sessionID()}}
	}
	verb := w.pick("set", "delete")
	return fsm.TxnType, object{"Ops": []any{
		w.pick(
			object{"KV": object{"Verb": "check-not-exists", "Key": "none"}},
			object{"Node": object{"Verb": "set", "Node": w.node("Meta")}},
			object{"Service": object{"Verb": verb, "Node": w.nodeName(), "Service": w.service()}},
			object{"Check": object{"Verb": verb, "Check": w.check(w.nodeName())}},
		),
		object{"KV": object{"Verb": "set", "Key": "txn", "Flags": w.Uint32()}},
	}}
}

// TestLogWithoutWriteRulesReplaysAsBefore applies a log that does not enable the write rules, and compares the state
// after every entry with that of commit 2b44eed, on which this file runs unchanged.
func TestLogWithoutWriteRulesReplaysAsBefore(t *testing.T) {
	const want = "bf65a1a82fd06243a74dabef5d3a3774e5371cacec94f4ba5c0d892c5b84b1ed"
	f, err := fsm.New(slog.New(slog.DiscardHandler), func(string, time.Duration) {})
	if err != nil {
		t.Fatal(err)
	}
	encode := func(kind fsm.Type, request object) []byte {
		b, err := f.Encode(kind, request)
		if err != nil {
			t.Fatal(err)
		}
		return b
	}
	const rules = `key_prefix "" { policy = "read" } key "txn" { policy = "write" } node "N1" { policy = "write" }
		service "web" { policy = "write" } session_prefix "" { policy = "write" }`
	f.Apply(&raft.Log{Index: 1, Data: encode(fsm.ACLBatchType, object{
		"Policies": []object{{"ID": "p", "Name": "p", "Rules": rules}},
		"Tokens":   []object{{"AccessorID": "t", "SecretID": "s", "Policies": []object{{"ID": "p"}}}},
	})})
	w, states := commandSource{rand.New(rand.NewPCG(1, 2))}, sha256.New()
	for i := range uint64(4000) {
		command := encode(w.command())
		if w.IntN(3) == 0 {
			command = encode(fsm.GuardedType, object{"Accessor": "t", "CreateIndex": 1, "Command": command})
		}
		f.Apply(&raft.Log{Index: i + 2, Data: command})
		digest, err := f.Digest()
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintln(states, digest)
	}
	if got := fmt.Sprintf("%x", states.Sum(nil)); got != want {
		t.Errorf("digest of all states = %s, want %s", got, want)
	}
}
