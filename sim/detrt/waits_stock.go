//go:build !tribune_sim

package detrt

// Waiters returns nil without the overlay.
func (n *Node) Waiters() []Waiter { return nil }

// HasTimers reports false without the overlay.
func (n *Node) HasTimers() bool { return false }

// Unreachable returns nil without the overlay.
func (n *Node) Unreachable() []uint64 { return nil }
