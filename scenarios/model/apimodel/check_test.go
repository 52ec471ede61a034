package apimodel

import (
	"math/rand/v2"
	"net/http"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
)

const second = time.Second

type fields = map[string]any

// script builds a history in which an operation takes a millisecond by default.
type script struct {
	History
	now time.Duration
}

// commit appends an entry, and returns its index.
func (s *script) commit(kind byte, cmd fields) uint64 {
	var body []byte
	if err := codec.NewEncoderBytes(&body, &codec.MsgpackHandle{WriteExt: true}).Encode(cmd); err != nil {
		panic(err)
	}
	index := uint64(len(s.Log) + 1)
	s.Log = append(s.Log, Entry{Index: index, Term: 1, Command: append([]byte{kind}, body...), Committed: s.now})
	return index
}

// op appends an operation. The pointer is valid until the next call.
func (s *script) op(r request, status int, body string) *Op {
	s.Ops = append(s.Ops, Op{Request: Request{request: r}, Call: s.now, Return: s.now + time.Millisecond, Status: status,
		Body: []byte(body)})
	s.now += 2 * time.Millisecond
	return &s.Ops[len(s.Ops)-1]
}

const keyA = KeyPrefix + "a"

func (s *script) commitKV(w kvWrite) uint64 {
	return s.commit(kvCommand, fields{"Op": w.Verb, "AsOf": len(s.Log),
		"Entry": fields{"Key": w.Key, "Value": w.Value, "Session": w.Session}})
}

func setA(value string) kvWrite { return kvWrite{Verb: "set", Key: keyA, Value: []byte(value)} }
func lockA(id string) kvWrite   { return kvWrite{Verb: "lock", Key: keyA, Session: id} }

// write appends a write that succeeds.
func (s *script) write(w kvWrite) uint64 {
	index := s.commitKV(w)
	s.op(w, 200, "true")
	return index
}

func (s *script) read(mode, value string, index uint64) *Op {
	o := s.op(kvRead{key: keyA, form: "raw"}, 200, value)
	o.mode, o.Index = mode, index
	return o
}

// block appends a blocking query with a wait of 10 s that returns after took. The script's time does not advance to
// the return, so the following operations are concurrent with the query.
func (s *script) block(waitIndex uint64, took time.Duration, value string, index uint64) {
	o := s.read(Consistent, value, index)
	o.Request, o.Return = o.Blocking(waitIndex, 10*second), o.Call+took
}

// session registers a node, and creates a session on it with a lock-delay of 5 s.
func (s *script) session(id, ttl string) {
	const name = NodePrefix + "a"
	s.commit(registerCommand, fields{"Node": name, "Address": "a"})
	s.op(register{Node: name, Address: "a"}, 200, "true")
	s.commit(sessionCommand, fields{"Op": "create", "Session": fields{"ID": id, "Name": id}})
	s.op(sessionCreate{Name: id, Node: name, TTL: ttl, LockDelay: "5s", NodeChecks: []string{}}, 200, `{"ID":"`+id+`"}`)
}

func (s *script) expire(id string) {
	s.commit(sessionCommand, fields{"Op": "destroy", "Session": fields{"ID": id}})
}

// loseLock destroys the session x while it holds the lock. It also creates the session y, for the caller to use.
func (s *script) loseLock() {
	s.session("x", "")
	s.session("y", "")
	s.write(lockA("x"))
	s.commit(sessionCommand, fields{"Op": "destroy", "Datacenter": datacenter, "Session": fields{"ID": "x"}})
	s.op(sessionDestroy{"x"}, 200, "true")
}

// token creates a token that expires after a minute, and returns it in JSON.
func (s *script) token() string {
	created := s.Clocks.Epoch.Add(s.now)
	index := s.commit(aclCommand, fields{"Op": "create",
		"ACLToken": fields{"AccessorID": "t", "SecretID": "u", "Description": Marker, "CreateTime": created}})
	body := string(marshal(token{AccessorID: "t", SecretID: "u", Description: Marker, CreateTime: created,
		ExpirationTime: created.Add(time.Minute), indexes: indexes{index, index}}))
	s.op(tokenWrite{aclTarget{kind: "token"}, token{Description: Marker}, duration(time.Minute)}, 200, body)
	return body
}

// disturb marks the whole history as affected by faults.
func (s *script) disturb() { s.Disturbed = []Span{{0, time.Hour}} }

func TestCheck(t *testing.T) {
	tests := map[string]struct {
		script func(*script)
		want   string // a substring of the single expected violation; empty if none is expected
	}{
		"read of the last write": {func(s *script) { s.read(Consistent, "1", s.write(setA("1"))) }, ""},
		"consistent read of an old value": {func(s *script) {
			s.write(setA("1"))
			s.write(setA("2"))
			s.read(Consistent, "1", 1)
		}, "after index 2, the body is `1`, want `2`"},
		"old value after more concurrent reads than porcupine can search": {func(s *script) {
			s.write(setA("1"))
			for range 24 {
				s.read(Consistent, "1", 1).Call = 2 * time.Millisecond
			}
			for i := range s.Ops[1:] {
				s.Ops[1+i].Return = s.now
			}
			s.now += second
			s.write(setA("2"))
			s.read(Consistent, "1", 1)
		}, "the body is `1`, want `2`"},
		"confirmed default read of an old value, during faults": {func(s *script) {
			s.disturb()
			s.ConfirmsDefaultReads = true
			s.write(setA("1"))
			s.write(setA("2"))
			s.read(Default, "1", 1)
		}, "the body is `1`, want `2`"},
		"default read of an old value under a lease, during faults": {func(s *script) {
			s.disturb()
			s.write(setA("1"))
			s.write(setA("2"))
			s.read(Default, "1", 1)
		}, ""},
		"stale read of an old value": {func(s *script) {
			s.write(setA("1"))
			s.write(setA("2"))
			s.read(Stale, "1", 1)
		}, ""},
		"stale read of a later value": {func(s *script) {
			s.read(Stale, "1", 1)
			s.write(setA("1"))
		}, "matches no state"},
		"non-monotonic reads during a write": {func(s *script) {
			s.disturb()
			s.write(setA("1"))
			s.op(setA("2"), 0, "timeout")
			s.read(Consistent, "2", s.commitKV(setA("2")))
			s.read(Consistent, "1", 1)
		}, "the body is `1`, want `2`"},
		"unknown outcomes": {func(s *script) {
			s.disturb()
			s.op(setA("late"), 500, "leadership lost")
			s.op(setA("never"), 0, "timeout")
			s.read(Consistent, "1", s.write(setA("1")))
			s.read(Consistent, "late", s.commitKV(setA("late")))
		}, ""},
		"lost write": {func(s *script) { s.op(setA("1"), 200, "true") }, "not the next one in the log"},
		"write applied twice": {func(s *script) {
			s.write(setA("1"))
			s.write(setA("2"))
			s.commitKV(setA("1"))
		}, "more often than it was sent"},
		"write applied twice, before another write": {func(s *script) {
			s.write(setA("1"))
			s.write(setA("2"))
			s.commitKV(setA("1"))
			s.write(setA("3"))
		}, "more often than it was sent"},
		"query of another client with the same TTL": {func(s *script) {
			q := query{Name: Marker + "-q", Service: serviceQuery{Service: Marker + "-web"}}
			q.DNS.TTL = "9s"
			create := func(id, service string) {
				s.commit(queryCommand, fields{"Op": "create", "Query": fields{"ID": id, "Service": fields{"Service": service}, "DNS": q.DNS}})
			}
			create("x", q.Service.Service)
			s.op(queryWrite{"create", q}, 200, `{"ID":"x"}`)
			s.commit(queryCommand, fields{"Op": "delete", "Query": fields{"ID": "x"}})
			s.op(queryWrite{"delete", query{ID: "x"}}, 200, "")
			create("y", "other")
		}, ""},
		"wrong result of a write": {func(s *script) {
			s.commitKV(setA("1"))
			s.op(setA("1"), 200, "false")
		}, "the body is false, want true"},
		"field that the model lacks": {func(s *script) {
			s.write(setA(""))
			s.op(kvRead{key: keyA}, 200, `[{"Key":"`+keyA+`","Extra":1,"CreateIndex":1,"ModifyIndex":1}]`).Index = 1
		}, "field [0].Extra is 1, want empty"},
		"index that rises without a change": {func(s *script) {
			s.write(setA("1"))
			s.read(Consistent, "1", s.write(setA("1")))
		}, "X-Consul-Index is 2, want 1"},
		"index that misses a deletion": {func(s *script) {
			s.write(setA("1"))
			s.write(kvWrite{Verb: "delete", Key: keyA})
			s.op(kvRead{key: keyA}, 404, "").Index = 1
		}, "the result changed at index 2"},
		"error without a fault":   {func(s *script) { s.op(setA("1"), 500, "No cluster leader") }, "the status is 500 with `No cluster leader`, want 200 with `true`"},
		"timeout without a fault": {func(s *script) { s.op(setA("1"), 0, "timeout") }, "failed without a fault"},

		"query that waits":          {func(s *script) { s.block(s.write(setA("1")), 10*second, "1", 1) }, ""},
		"query that returns early":  {func(s *script) { s.block(s.write(setA("1")), 9*second, "1", 1) }, "returned early"},
		"query that waits too long": {func(s *script) { s.block(s.write(setA("1")), 13*second, "1", 1) }, "took more than"},
		"query on a fast clock": {func(s *script) {
			s.Clocks.Fastest = 1.2
			s.block(s.write(setA("1")), 9*second, "1", 1)
		}, ""},
		"query that wakes late": {func(s *script) {
			s.block(s.write(setA("1")), 5*second, "2", 2)
			s.write(setA("2"))
		}, "missed the change"},
		"query that never wakes, during faults": {func(s *script) {
			s.disturb()
			s.block(s.write(setA("1")), 10*second, "1", 1)
			s.write(setA("2"))
		}, "missed the change"},

		"session that expires in time": {func(s *script) { s.session("x", "10s"); s.now += 21 * second; s.expire("x") }, ""},
		"session that expires early":   {func(s *script) { s.session("x", "10s"); s.now += 19 * second; s.expire("x") }, "expired by"},
		"session without a TTL":        {func(s *script) { s.session("x", ""); s.expire("x") }, "expired by"},
		"session that never expires":   {func(s *script) { s.session("x", "10s") }, "still existed"},
		"late expiry during faults":    {func(s *script) { s.disturb(); s.session("x", "10s") }, ""},
		"lock after its delay":         {func(s *script) { s.loseLock(); s.now += 5 * second; s.write(lockA("y")) }, ""},
		"lock during its delay":        {func(s *script) { s.loseLock(); s.now += 4 * second; s.write(lockA("y")) }, "locked again"},
		"refusal during a lock-delay":  {func(s *script) { s.loseLock(); s.op(lockA("y"), 200, "false") }, ""},
		"refusal after a lock-delay": {func(s *script) {
			s.loseLock()
			s.now += 8 * second
			s.op(lockA("y"), 200, "false")
		}, "the body is false"},
		"token that expires early": {func(s *script) { s.token(); s.op(tokenGet{accessor: "t"}, 403, "ACL not found") }, "the status is 403"},
		"token that is deleted early": {func(s *script) {
			s.token()
			s.commit(aclBatchCommand, fields{"DeleteTokens": []string{"t"}})
		}, "before it expired"},
		"token that never expires": {func(s *script) {
			body := s.token()
			s.now += 61 * second
			s.op(tokenGet{accessor: "t"}, 200, body).Index = 1
		}, "want 403"},
		"token on a clock with an offset": {func(s *script) {
			body := s.token()
			s.now, s.Clocks.Offset = s.now+61*second, 2*second
			s.op(tokenGet{accessor: "t"}, 200, body).Index = 1
		}, ""},
		"restore": {func(s *script) {
			saved := s.write(setA("1"))
			s.write(setA("2"))
			s.Log = append(s.Log, Entry{Index: 50, Term: 1, Committed: s.now, Restored: &saved})
			s.read(Consistent, "1", 50)
		}, ""},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			s := &script{History: History{End: 100 * second,
				Clocks: Clocks{Epoch: time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC), Slowest: 1, Fastest: 1}}}
			test.script(s)
			got, err := s.Check()
			if err != nil || len(got) != min(len(test.want), 1) || len(got) > 0 && !strings.Contains(got[0].Err.Error(), test.want) {
				t.Errorf("Check() = %v, %v; want one violation with %q (none if empty), and no error",
					got, err, test.want)
			}
		})
	}
}

// TestGeneratorIsEffective guards against a generator whose writes of some kind rarely or always change the state.
// The model stands in for the server.
func TestGeneratorIsEffective(t *testing.T) {
	g := NewGenerator(rand.New(rand.NewPCG(1, 1)), Features{ACLs: true, Autopilot: true, Ports: true})
	s := &step{state: state{}.clone()}
	all, changes := map[string]int{}, map[string]int{}
	requests := map[string]string{} // by signature
	restricted := map[string]int{}  // the requests with few permissions, by outcome
	for i := range uint64(10_000) {
		r := g.Next()
		s.changed, s.filtered, s.inputs = false, false, inputs{index: i + 1, asOf: i, id: g.unique(), secret: g.unique(), now: time.Unix(1, 0)}
		s.access = s.resolveSecret(r.secret(s.state), s.now, ACLSettings{})
		resp := s.execute(r.request)
		g.Learn(Op{Request: r, Status: resp.status, Body: append(resp.bodies, []byte(resp.text))[0]})
		if r.caller != (caller{}) {
			restricted[outcomeOf(resp)]++
		}
		w, isWrite := r.request.(write)
		if _, isCoordinate := w.(coordinate); !isWrite || isCoordinate {
			continue
		}
		kind := reflect.TypeOf(w).Name()
		if kv, isKV := w.(kvWrite); isKV {
			kind = kv.Verb
		}
		all[kind]++
		if s.changed {
			changes[kind]++
		}
		if _, isRegister := w.(register); !isRegister { // a registration's Check and Checks share a signature
			signature := r.caller.sign(w.signature())
			if earlier, seen := requests[signature]; seen && earlier != r.String() {
				t.Errorf("signature() = %q for both %s and %s, want different signatures", signature, earlier, r)
			}
			requests[signature] = r.String()
		}
	}
	t.Logf("writes: %v; those that change the state: %v", all, changes)
	t.Logf("requests with few permissions: %v", restricted)
	for _, outcome := range []string{"denied", "filtered", "allowed"} {
		if restricted[outcome] < 200 {
			t.Errorf("Next(): %d requests with few permissions are %s, want at least 200", restricted[outcome], outcome)
		}
	}
	for kind, n := range all {
		if 20*changes[kind] < n || changes[kind] == n {
			t.Errorf("Next(): %d of %d %s requests change the state, want at least 5 %% but not all", changes[kind], n, kind)
		}
	}
}

func outcomeOf(r response) string {
	switch {
	case r.text == noToken().text:
		return "unknown"
	case r.status == http.StatusForbidden:
		return "denied"
	case r.filtered:
		return "filtered"
	}
	return "allowed"
}
