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
// awkward (generate_text.go): they differ in a zero byte or in the case of a letter outside ASCII, or need escaping.
// Some writes are repeated at once, often with another token. It learns IDs and indexes from responses.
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
//
// # Requirements on a response
//
//   - Status and body equal the model's in every field. An error must contain the model's text. A missing field equals
//     an empty one, except where clients rely on the form (empty.go).
//   - X-Consul-Results-Filtered-By-ACLs is set exactly if a row was hidden. In a list that also has the objects of other
//     clients, it may be set for those too.
//   - The result has not changed since X-Consul-Index, or since tombstones were last reaped. For an existing key, key
//     prefix, node or service, that index is exactly the index of the last change or restore. The order of a read with
//     near may change without it.
//   - The instances of a prepared query are sorted by their distance from near or Near. Otherwise their order is free.
//   - During faults, a stale read may show any earlier state. So may a default read if it blocks, or with lease_reads.
//     Without faults, a stale read and an agent's cached permissions may be at most token_ttl plus 4 s old.
//   - During faults, any status other than 200, 400, 403, 404, 409 and 413 is an unknown outcome, since Consul's API uses
//     500 both for invalid requests and for the loss of the leader. Responses that depend on cached permissions are
//     then left to package aclmodel.
//
// # Requirements on time
//
// Lower bounds are measured by the fastest clock of the run, and upper bounds by the slowest. Upper bounds apply only
// without faults, unless stated otherwise.
//
//   - A blocking query returns within 2 s of a change of its result or its token, and otherwise after its wait plus a
//     sixteenth, plus 2 s. It may return before its wait ends only if its index rose, its token changed, it is stale,
//     the leader changed, the run has encryption, or there was a fault such as a pause, a restart or a disk fault.
//     A consistent query must not time out with an old result, even while the network fails.
//   - A session lasts two TTLs from its last renewal, and at most 3 s longer.
//   - A lock-delay lasts as long as it says, and at most 2 s longer.
//   - A token lasts until its ExpirationTime, with or without faults. That is a time of day, and so the only time that
//     the jump of a clock may change.
//
// In a run with restores, only the lower bound of lock-delays and the expiry of tokens are checked.
//
// "Without faults" needs a fast cluster (docs/internals/invariants.md) without encryption or restorers, in which every clock always
// runs at a rate of 0.8 to 1.25. It excludes these periods:
//
//   - the first 10 s of the run, times raft_multiplier;
//   - each fault other than clock-jump and clock-drift, and the time recovery.write after it;
//   - from 15 s before a change of leaders until 5 s after it.
package apimodel

// Marker identifies the objects of the model. It occurs in an object's name or in another field, such as its node.
const Marker = "model"

// KeyPrefix is the prefix of the model's keys in the KV store.
const KeyPrefix = Marker + "/"

// datacenter has all objects of the model. Requests name it, so that any agent can forward them.
const datacenter = "dc1"
