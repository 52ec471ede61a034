// Package acl implements Consul's rule language: it parses the rules of policies and decides what
// a token may do. It has no state and does no I/O.
//
// Among a token's rules, an exact match on the name takes precedence, then the longest matching
// prefix, then the default policy, which never grants acl:read or acl:write. If several policies have a
// rule for the same name or prefix, the strongest level wins: deny, then write, list and read. Without a
// rule of their own, mesh and peering use the rule for operator.
//
// An Authorizer does not merge policies. Each is parsed into immutable Rules, and the Authorizer compares
// the best match of each. Building an Authorizer from Rules is therefore cheap, however many rules there are.
//
// Below it are jwtauth and binding, which decide a login, with jwttest for their tests; and agenttoken, the agent's own
// tokens.
//
// This part may import the parts of impl from consensus to base, in the order of ARCHITECTURE.md.
package acl
