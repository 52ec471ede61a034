package deadline

// Signal wakes goroutines that wait for a change of state guarded by a mutex. Hold that mutex to
// call its methods.
type Signal struct{ c chan struct{} }

// Wait returns a channel that the next Broadcast closes.
func (s *Signal) Wait() <-chan struct{} {
	if s.c == nil {
		s.c = make(chan struct{})
	}
	return s.c
}

// Broadcast wakes all waiting goroutines.
func (s *Signal) Broadcast() {
	if s.c != nil {
		close(s.c)
		s.c = nil
	}
}

// Awaited reports whether Wait was called since the last Broadcast.
func (s *Signal) Awaited() bool { return s.c != nil }
