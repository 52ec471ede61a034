// Package replicas finds servers whose replicated states differ, as after a disk was set back to a copy. It only
// reports: it appends nothing to the log, and changes nothing that a server does. The remedy for a difference empties a
// disk, so a server is skipped whenever its comparison is in doubt.
//
// The leader compares the servers in a round:
//
//  1. Begin: each server begins to keep a view of its state after every entry, and returns its current index.
//  2. Digest: each hashes its view at the highest of these indexes, which all of them have recorded or will record.
//  3. Remember: if the set of differing servers has changed, each keeps it for the next leader.
//
// An entry in the log that tells all servers to hash would be simpler. But earlier releases would have to skip it, an idle
// cluster would write, and a server with a longer log of its own would never apply it.
//
// A round yields no name of a key. For a caller who wants one, two servers list the first chunk of keys that differs
// (Rows), and each of them checks the caller's token.
//
// replica.go is a server's side of a round, and pace.go limits its cost. compare.go is the leader's side, verdict.go
// decides who differs, and keys.go finds the first such key. findings.go carries the results from round to round.
// digest.go and hash.go hash a state.
package replicas
