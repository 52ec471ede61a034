// Package fsm is the replicated state machine. It applies the commands of the table in commands.go to the store, whose
// tables are listed in state.go, and writes and reads snapshots. raft applies committed commands
// through it, in the same order on every server, so results must depend on the commands alone.
//
// A command is a byte with its type, followed by its request in msgpack. A command of an unknown type, whether or not
// it is Guarded, stops the server, since its state would otherwise diverge from the other servers', unless the
// type has the flag IgnoreUnknown.
//
// Each feature has a package below it, with its tables and their operations in a store transaction: kv, catalog,
// session, coordinate, query, authority, autopilot, aclstate, restore and since. Package authz defines the permissions
// of commands, overview summarizes the state for the UI, and kvpack encodes keys.
//
// This part may import the parts of impl from acl to base, in the order of ARCHITECTURE.md.
package fsm
