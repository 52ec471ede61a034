// Package delta lets a server send only the differences between a large list of the catalog and the one that a client
// agent holds from its last blocking query.
//
// A handler reads, authorizes and filters the whole list as for any other request. The Sender then keeps a copy of the
// list under a random name, and the Receiver on the agent keeps the same list under the same name. The agent's next
// query names that list as its base. If the server still has the base, it responds with the items that are not in the
// base, and with edits that say where they go (api.ListDelta). Otherwise it sends all items.
//
// A name stands for one immutable list, and the edits come from comparing the items of two lists. So the result is
// right whichever base the agent names: indexes, tokens, filters and restores play no part in it. A server does not know
// the names that another server or its own previous process gave, and a server of an earlier release ignores the offer.
// Which base to name, and which lists to keep, affects only the cost.
//
//   - sender.go and receiver.go are the two sides.
//   - edits.go computes and applies edits; items.go identifies and compares the items.
//   - store.go keeps lists within a limit in bytes; history.go drops those that are superseded.
package delta
