// Package local holds this agent's own state: the services and checks registered with it, and its
// node. The agent is the authority for them. Anti-entropy keeps the catalog, which all agents
// share, in sync with them (Consul documentation: Anti-Entropy).
//
//   - register.go adds and removes services and checks; load.go adds the ones of the
//     configuration and the data directory; maintenance.go has the checks that take
//     an instance out of service.
//   - owners.go deals with the ID of a check that two owners claim.
//   - authorize.go checks a token's permission to change a registration.
//   - update.go handles the results of checks; takeover.go has those that checks inherit from the catalog.
//   - table.go holds the state; read.go serves queries about it.
//   - sync.go schedules anti-entropy; diff.go finds differences, push.go writes them, flush.go waits for that.
//   - files.go keeps registrations across restarts; stored.go decodes them, also in Consul's format;
//     spellings.go tracks the files of IDs that differ in letter case.
//   - failed.go has placeholders for saved checks that cannot run; ignored.go lists those that get none.
//
// A running check is a Probe. The Prober that creates probes is passed in.
//
// Below it is all else that an agent does on its machine: check runs health checks, leaf keeps the certificates of
// services, watch runs handlers, event receives user events, and rexec runs the commands of tribune exec.
//
// This part may import the parts of impl from request to base, in the order of ARCHITECTURE.md.
package local
