package apimodel

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
)

// Features selects the optional parts of the API that a [Generator] uses.
type Features struct {
	ACLs       bool
	Autopilot  bool // set only if the autopilot configuration is the default and no other client changes it
	Ports      bool // services may have named ports, whose default releases up to 0.9.0 ignore
	EmptyForms bool // see History.EmptyForms
}

// A Generator generates the requests of all clients of one history. It is not safe for concurrent use.
type Generator struct {
	rng           *rand.Rand
	features      Features
	suffixes      map[plainName][]string
	last          request // the last write that may be repeated
	serial        int
	nextStateless int // position in the cycle of stateless requests
	nextProtected int // the same for protected requests
	sessions      int // number of sessions requested so far

	ids     map[string][]string // the newest IDs seen in responses, by kind of object
	indexes map[string]uint64   // the last ModifyIndex seen in a response, by indexKey
	holders map[string]string   // by key, the session last seen holding or requesting its lock; "" if none
	issued  map[caller]bool     // the callers whose token probably exists

	// The last generated version of each node, service and check, from which the next version is derived.
	nodes    map[string]node
	services map[string]service
	checks   map[string]check
}

// NewGenerator returns a generator that takes its random numbers from rng.
func NewGenerator(rng *rand.Rand, f Features) *Generator {
	return &Generator{
		rng: rng, features: f, nextStateless: rng.IntN(100), nextProtected: rng.IntN(100), issued: map[caller]bool{},
		ids: map[string][]string{}, indexes: map[string]uint64{}, holders: map[string]string{},
		nodes: map[string]node{}, services: map[string]service{}, checks: map[string]check{},
		suffixes: map[plainName][]string{},
	}
}

// choice is a function that generates a request, with its relative frequency.
type choice struct {
	weight   int
	generate func() request
}

func (g *Generator) choose(choices ...choice) request {
	total := 0
	for _, c := range choices {
		total += c.weight
	}
	n := g.rng.IntN(total)
	for n >= choices[0].weight {
		n, choices = n-choices[0].weight, choices[1:]
	}
	return choices[0].generate()
}

func weightIf(enabled bool, weight int) int {
	if enabled {
		return weight
	}
	return 0
}

// Next generates a request that does not block.
func (g *Generator) Next() Request {
	switch {
	case g.features.ACLs && g.oneIn(3+5*len(g.issued)):
		return Request{request: g.manageCaller()}
	case g.oneIn(3):
		return g.Read()
	}
	return g.withCaller(g.choose(
		choice{24, func() request { return g.kvWrite() }},
		choice{14, g.writeTxn},
		choice{10, g.createSession},
		choice{3, g.destroySession},
		choice{4, g.renewSession},
		choice{16, g.register},
		choice{4, g.deregister},
		choice{weightIf(g.last != nil, 6), g.again},
		choice{6, g.writeQuery},
		choice{2, g.updateCoordinate},
		choice{5, g.stateless},
		choice{2, g.protected},
		choice{weightIf(g.features.ACLs, 2), g.authorize},
		choice{weightIf(g.features.ACLs, 14), g.writeACL},
		choice{weightIf(g.features.Autopilot, 2), g.autopilot},
	))
}

// NextOnKeys is like Next, but generates only reads and writes of keys.
func (g *Generator) NextOnKeys() Request {
	if g.oneIn(2) {
		return g.withMode(g.kvRead())
	}
	return g.withCaller(g.kvOp(pick(g, "set", "set", "set", "set", "cas", "delete", "delete-cas", "delete-tree")))
}

// NextOnSessions is like Next, but generates only requests about sessions, their nodes and their keys.
func (g *Generator) NextOnSessions() Request {
	if g.oneIn(3) {
		return g.withMode(g.choose(choice{2, g.kvRead}, choice{1, g.readSessions}))
	}
	return g.withCaller(g.choose(
		choice{6, func() request { return g.kvOp(rarely(g, 5, "unlock", "lock")) }},
		choice{4, g.createSession},
		choice{2, g.destroySession},
		choice{1, g.renewSession},
		choice{2, g.register},
	))
}

// NextOnCatalog is like Next, but generates only requests about the catalog and what depends on it.
func (g *Generator) NextOnCatalog() Request {
	switch {
	case g.features.ACLs && g.oneIn(3+8*len(g.issued)):
		return Request{request: g.manageCaller()}
	case g.oneIn(2):
		return g.withMode(g.choose(choice{12, g.readCatalog}, choice{2, listServices}, choice{1, g.readSessions},
			choice{3, g.executeQuery}))
	}
	return g.withCaller(g.choose(
		choice{12, g.register},
		choice{3, g.respellNode},
		choice{2, g.deregister},
		choice{6, func() request { return g.asWrite(g.catalogOp(pick(g, "set", "cas", "delete", "delete-cas"))) }},
		choice{weightIf(g.last != nil, 5), g.again},
		choice{4, g.createSession},
		choice{2, g.writeQuery},
	))
}

// NextOnACLs is like Next, but generates only requests about tokens, policies, roles and permissions.
func (g *Generator) NextOnACLs() Request {
	switch g.rng.IntN(4) {
	case 0:
		return Request{request: g.manageCaller()}
	case 1:
		return g.withMode(g.readACL())
	}
	return g.withCaller(g.choose(choice{6, g.writeACL}, choice{1, g.authorize}, choice{1, g.protected}))
}

func (g *Generator) repeatable(write request) request {
	g.last = write
	return write
}

// again repeats the last write, as a client does that retries. Such a write mostly changes nothing, which few
// independent ones do, and it may come with another token.
func (g *Generator) again() request {
	if t, isTxn := g.last.(txnWrite); isTxn {
		return g.asWrite(t.txn[1:]...)
	}
	return g.last
}

// Read generates a read that does not block.
func (g *Generator) Read() Request {
	return g.withMode(g.choose(choice{12, g.watchable}, choice{1, g.readTxn}, choice{2, g.executeQuery}))
}

// Watch generates a read that can be repeated as a blocking query.
func (g *Generator) Watch() Request { return g.withMode(g.watchable()) }

func (g *Generator) watchable() request {
	return g.choose(
		choice{8, g.kvRead},
		choice{3, g.readSessions},
		choice{9, g.readCatalog},
		choice{1, func() request { return queryRead{pick(g, "", g.id("query"))} }},
		choice{1, func() request { return coordinateRead{pick(g, "", g.nodeName())} }},
		choice{weightIf(g.features.ACLs, 5), g.readACL},
	)
}

func (g *Generator) withMode(r request) Request {
	read := g.withCaller(r)
	read.mode = pick(g, Consistent, Consistent, Default, Stale)
	return read
}

// withCaller chooses the token of a request, unless the response does not depend on it.
func (g *Generator) withCaller(r request) Request {
	m := r.encode()
	if _, isStateless := r.(stateless); isStateless || m.token != "" {
		return Request{request: r}
	}
	if m.isUnprintable() {
		return Request{request: unprintable{r}}
	}
	return Request{request: r, caller: g.caller()}
}

// FinalReads returns consistent reads that list all of the model's objects, except for the autopilot configuration.
func (g *Generator) FinalReads() []Request {
	var nodes []string
	for _, name := range distinct(nodeNames) {
		for _, suffix := range distinct(g.suffixesOf(nodeKind, name)) {
			nodes = append(nodes, NodePrefix+name+suffix)
		}
	}
	var all []Request
	for _, r := range listsOf(nodes, g.features) {
		all = append(all, Request{request: r, mode: Consistent})
	}
	return all
}

// listsOf returns the reads that list a state with at most these nodes.
func listsOf(nodes []string, f Features) []request {
	reads := []request{
		kvRead{key: KeyPrefix, form: "recurse"}, sessionRead{}, queryRead{}, coordinateRead{},
		catalogRead{route: "catalog/nodes"}, catalogRead{route: "health/state/", name: "any"},
	}
	for _, name := range nodes {
		reads = append(reads, catalogRead{route: "catalog/node-services/", name: name})
	}
	if f.ACLs {
		reads = append(reads, aclList{collection: "policies"}, aclList{collection: "roles"}, aclList{collection: "tokens"})
	}
	return reads
}

// Learn takes IDs and indexes from the response to an operation, so that later requests can refer to them.
func (g *Generator) Learn(o Op) {
	g.learnCallers(o)
	var body any
	if o.Status != http.StatusOK || json.Unmarshal(o.Body, &body) != nil {
		return
	}
	isComplete := o.mode != Stale && o.caller == caller{} // if it is a list
	switch r := o.request.(type) {
	case stateless, protected, authorizeRead:
	case sessionCreate:
		g.remember("session", field(body, "ID"))
	case sessionDestroy:
		if !g.oneIn(4) {
			g.forget("session", fold(r.id))
		}
	case sessionRead:
		if r == (sessionRead{}) && isComplete {
			g.ids["session"] = nil // remembered sessions may have ended; the list replaces them
		}
		g.learn(body)
	case queryWrite:
		g.remember("query", field(body, "ID"))
	case policyWrite:
		g.remember("policy", field(body, "ID"))
		g.learn(body)
	case roleWrite:
		g.remember("role", field(body, "ID"))
		g.learn(body)
	case aclList:
		if list, _ := body.([]any); r.collection == "policies" && isComplete {
			g.ids["policy"] = nil
			for _, p := range list {
				if strings.HasPrefix(field(p, "Name"), Marker) {
					g.remember("policy", field(p, "ID"))
				}
			}
		}
		g.learn(body)
	default:
		g.learn(body)
	}
}

func field(object any, name string) string {
	fields, _ := object.(map[string]any)
	text, _ := fields[name].(string)
	return text
}

// learn reads the objects in a JSON value. It visits fields in a fixed order, to stay deterministic.
func (g *Generator) learn(v any) {
	switch v := v.(type) {
	case []any:
		for _, item := range v {
			g.learn(item)
		}
	case map[string]any:
		for _, name := range []string{"Results", "KV", "Node", "Service", "Services", "Check", "Checks"} {
			g.learn(v[name])
		}
		index, _ := v["ModifyIndex"].(float64)
		for _, name := range []string{"Key", "CheckID", "AccessorID", "UpgradeVersionTag", "Address", "ID"} {
			if text := field(v, name); text != "" && index > 0 {
				g.indexes[indexKey(v, name)] = uint64(index)
				break
			}
		}
		switch {
		case field(v, "Key") != "":
			g.holders[field(v, "Key")] = field(v, "Session")
		case v["Behavior"] != nil && strings.Contains(field(v, "Name"), Marker):
			g.remember("session", field(v, "ID"))
		case v["DNS"] != nil && strings.Contains(field(v["Service"], "Service"), Marker):
			g.remember("query", field(v, "ID"))
		case strings.Contains(field(v, "Description"), Marker):
			g.remember("token", field(v, "AccessorID"))
			g.remember("secret", field(v, "SecretID"))
		}
	}
}

// indexKey returns the name under which the index of an object is kept, given the first of its identifying
// fields that is set.
func indexKey(object map[string]any, name string) string {
	switch {
	case name == "UpgradeVersionTag":
		return "autopilot"
	case name == "Address" && field(object, "Service") != "":
		name = "ID"
	case name == "Address":
		name = "Node"
	}
	return fold(field(object, name))
}

func (g *Generator) remember(kind, id string) {
	const maxIDs = 3
	if ids := g.ids[kind]; id != "" && id != textHidden && !slices.Contains(ids, id) {
		g.ids[kind] = append(ids[max(len(ids)+1-maxIDs, 0):], id)
	}
}

func (g *Generator) forget(kind, id string) {
	g.ids[kind] = slices.DeleteFunc(g.ids[kind], func(known string) bool { return known == id })
}

// unknownID is a well-formed ID that no object has.
const unknownID = "dead0000-0000-4000-8000-000000000000"

// id picks the ID of an object that probably exists, or sometimes unknownID.
func (g *Generator) id(kind string) string {
	if len(g.ids[kind]) == 0 || g.oneIn(25) {
		return unknownID
	}
	return pick(g, g.ids[kind]...)
}

// index picks an index for a check-and-set: half of the time the last one seen, else 0 or a lower or higher one.
func (g *Generator) index(name string) uint64 {
	seen := g.indexes[fold(name)]
	return pick(g, seen, seen, seen, seen, 0, max(seen, 1)-1, seen+1, 1<<40)
}

// unique returns a name that no other request has.
func (g *Generator) unique() string {
	g.serial++
	return fmt.Sprint(Marker, "-", g.serial)
}

func (g *Generator) oneIn(n int) bool { return g.rng.IntN(n) == 0 }

// anyCase sometimes converts a name to upper case, to test case-insensitive lookups.
func (g *Generator) anyCase(name string) string { return rarely(g, 10, upperCase(name), name) }

// upperCase converts a name to upper case, except for NodePrefix.
func upperCase(name string) string {
	return strings.Replace(strings.ToUpper(name), strings.ToUpper(NodePrefix), NodePrefix, 1)
}

func pick[T any](g *Generator, items ...T) T { return items[g.rng.IntN(len(items))] }

// rarely returns unusual with probability 1/n, and otherwise usual.
func rarely[T any](g *Generator, n int, unusual, usual T) T {
	if g.oneIn(n) {
		return unusual
	}
	return usual
}

// pickUpToTwo picks up to two items, which may be equal.
func pickUpToTwo[T any](g *Generator, items ...T) []T {
	var picked []T
	for range g.rng.IntN(3) {
		picked = append(picked, pick(g, items...))
	}
	return picked
}
