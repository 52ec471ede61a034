package harness

import (
	"context"

	"tribune/linearizability"
)

// Deprecated: Use [ErrNotApplied], which is the same value.
var ErrUntouched = ErrNotApplied

// Deprecated: Use [ReplayOptions].
type Told = ReplayOptions

// Deprecated: Use [RoleInterval].
type Held = RoleInterval

// Deprecated: Use [Systems.Replay].
func (all Systems) Story(ctx context.Context, c Case, o ReplayOptions) (Result, error) {
	return all.Replay(ctx, c, o)
}

// Deprecated: Use [Result.Describe].
func (r Result) Words() string { return r.Describe() }

// Deprecated: Use [LostWrites].
func Kept(history []linearizability.Op) []linearizability.Anomaly { return LostWrites(history) }

// withCurrentNames returns s with its deprecated fields copied to their replacements. A value in
// the current field takes precedence.
func (s System) withCurrentNames() System {
	if s.Generate == nil {
		s.Generate = s.Draw
	}
	if s.Invariants == nil {
		s.Invariants = s.Look
	}
	if s.Timeout == 0 {
		s.Timeout = s.Patience
	}
	if s.Faults.Triggers == nil {
		s.Faults.Triggers = s.Faults.Points
	}
	if s.Faults.Triggered == 0 {
		s.Faults.Triggered = s.Faults.Aimed
	}
	return s
}
