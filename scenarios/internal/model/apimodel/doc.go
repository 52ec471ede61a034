// Package apimodel is a sequential model of the replicated HTTP API, a generator of requests for it, and a checker
// of histories. It imports no package of the agent.
//
// # Model
//
// A request is a value that can encode itself as HTTP and apply itself to the model's state (state.go). There is a
// file for each part of the API: kv.go, session.go, catalog.go, health.go, txn.go, query.go, acl.go and operator.go.
// The model covers only the objects that its own requests create. It recognizes them by [Marker], and removes the
// objects of other clients from a list before it compares the list.
//
// With ACLs, many requests carry a token with few permissions. Such tokens, their policies and roles are objects of
// the model like any other, so one state decides both what a request may do (access.go, permissions.go) and its result.
//
// # Generator
//
// A [Generator] generates requests on a few names, so that features interact. In many histories these names are
// awkward (generate_text.go). It learns IDs and indexes from responses.
//
// # Checker
//
// Most writes do not return their raft index, so [History.Check] looks them up in the committed log (log.go). The log
// supplies the order and indexes of writes, the values that the leader chooses (IDs and times), and the leader's own
// writes, such as the expiry of a session. It does not supply the content of a client's write or any result. Applying
// the requests in that order gives a sequence of versions of the state.
//
// Every response, except an error that a fault may have caused, must then be that of the model at some version
// (response.go). For the operations that must be linearizable, porcupine decides whether the versions can be chosen in
// an order that respects the times of calls and returns (order.go). Last come the timing guarantees (timing.go).
// A violation names the field that differs, and its possible values (explain.go).
//
// A [Sequence] checks requests that are sent one at a time, each at once and against one state. It can also read them
// from the text of a file (text.go).
package apimodel

// Marker identifies the objects of the model. It occurs in an object's name or in another field, such as its node.
const Marker = "model"

// KeyPrefix is the prefix of the model's keys in the KV store.
const KeyPrefix = Marker + "/"

// datacenter has all objects of the model. Requests name it, so that any agent can forward them.
const datacenter = "dc1"
