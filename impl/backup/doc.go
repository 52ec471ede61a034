// Package backup saves snapshots on a schedule and removes old ones.
//
// Below it are snapshot, Consul's format of snapshots, and archive, its container.
//
// This part may import the parts of impl from fsm to base, in the order of ARCHITECTURE.md.
package backup
