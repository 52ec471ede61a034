package memory

import (
	"sync/atomic"

	"tribune/impl/fault"
)

const maxIntake = 256 << 20

// An Intake limits the bytes of the requests that an agent works on. They may wait for seconds, as for a leader. The
// zero value is ready to use.
type Intake struct{ held atomic.Int64 }

// A Request is the share of one request in an Intake. Its first Small bytes do not count.
type Request struct {
	intake   *Intake
	received int
}

// Begin returns an empty request. The caller must call End.
func (i *Intake) Begin() Request { return Request{intake: i} }

// Counts reports whether r has grown beyond Small.
func (r *Request) Counts() bool { return r.received > Small }

func counted(received int) int64 { return int64(max(received-Small, 0)) }

// Grow adds n bytes to r. It returns an error of kind fault.Busy if other requests leave no room for them.
func (r *Request) Grow(n int) error {
	more := counted(r.received+n) - counted(r.received)
	if more > 0 && r.intake.held.Add(more) > maxIntake {
		r.intake.held.Add(-more)
		return fault.New(fault.Busy, "too many large requests are in progress (limit: %d MiB): try again later", maxIntake>>20)
	}
	r.received += n
	return nil
}

// End gives back the bytes of r.
func (r *Request) End() {
	r.intake.held.Add(-counted(r.received))
	r.received = 0
}
