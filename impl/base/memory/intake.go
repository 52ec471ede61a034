package memory

import (
	"cmp"
	"sync/atomic"

	"tribune/impl/base/fault"
	"tribune/impl/base/sizes"
)

// An Intake limits the bytes of the requests that an agent works on. They may wait for seconds, as for a leader. The
// zero value is ready to use.
type Intake struct {
	Limit int // in bytes; zero selects the default

	held atomic.Int64
}

func (i *Intake) limit() int { return cmp.Or(i.Limit, sizes.Default().Requests) }

// Small returns how many bytes of each request do not count.
func (i *Intake) Small() int { return SmallFor(i.limit()) }

// A Request is the share of one request in an Intake. Its first Intake.Small bytes do not count.
type Request struct {
	intake   *Intake
	received int
}

// Begin returns an empty request. The caller must call End.
func (i *Intake) Begin() Request { return Request{intake: i} }

// Counts reports whether r has grown beyond Intake.Small.
func (r *Request) Counts() bool { return r.received > r.intake.Small() }

func (i *Intake) counted(received int) int64 { return int64(max(received-i.Small(), 0)) }

// Grow adds n bytes to r. It returns an error of kind fault.Busy if other requests leave no room for them.
func (r *Request) Grow(n int) error {
	i := r.intake
	own := i.counted(r.received + n)
	if more := own - i.counted(r.received); more > 0 {
		held := i.held.Add(more)
		alone := held == own // a request above the limit would otherwise never succeed
		if held > int64(i.limit()) && !alone {
			i.held.Add(-more)
			return fault.New(fault.Busy, "too many large requests are in progress (limit: %s): try again later, "+
				"or raise limits.request_buffer_size", sizes.Format(i.limit()))
		}
	}
	r.received += n
	return nil
}

// End gives back the bytes of r.
func (r *Request) End() {
	r.intake.held.Add(-r.intake.counted(r.received))
	r.received = 0
}
