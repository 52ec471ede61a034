package harness

import (
	"cmp"
	"net/netip"
	"time"

	"tribune/internal/text"
	"tribune/sim/simnet"
)

// shortestPause is the least time from a failed connection to the next attempt that counts as a pause.
const shortestPause = time.Millisecond

// retries follows the attempts of a process to connect.
type retries struct {
	hasFailed bool // since the last attempt began
	failedAt  time.Duration
	loop      loopDetector
}

// observe reports whether a dial completes a loop. Any pause ends one: among many goroutines that do pause, most attempts
// follow the failure of another by chance.
func (p *retries) observe(d simnet.Dial, now time.Duration, operations int) (isLoop bool) {
	isRetry := p.hasFailed
	p.hasFailed = d.Failed
	switch {
	case d.Failed:
		p.failedAt = now
	case isRetry && now-p.failedAt >= shortestPause:
		p.loop = loopDetector{}
	case isRetry:
		return p.loop.count(now, operations)
	}
	return false
}

// A backoff follows the pauses between the attempts of a process to connect to one address, as long as these fail. A delay that
// overflows is negative only at times at first, so it is noticed here long before it makes a loop.
type backoff struct {
	hasFailed   bool // since the last attempt began
	failedAt    time.Duration
	first, last time.Duration // of the pauses
	steps       int           // the pauses in a row of which none was shorter than the one before
	immediate   int           // the attempts in a row without a pause
}

// observe reports whether a dial shows that the pauses have grown, and then ceased.
func (b *backoff) observe(d simnet.Dial, now time.Duration) (hasCollapsed bool) {
	const (
		leastSteps     = 10 // attempts that requests cause do not have so many by chance
		leastImmediate = 4
	)
	if d.Failed {
		b.hasFailed, b.failedAt = true, now
		return false
	}
	if !b.hasFailed { // the last attempt has succeeded, or belongs to another goroutine
		*b = backoff{}
		return false
	}
	b.hasFailed = false
	pause := (now - b.failedAt).Truncate(shortestPause)
	isEstablished := b.steps >= leastSteps && b.last >= 2*b.first
	switch {
	case pause == 0 && isEstablished:
		b.immediate++
	case pause == 0:
		*b = backoff{}
	case b.steps == 0 || pause < b.last:
		*b = backoff{first: pause, last: pause, steps: 1}
	default:
		b.last, b.immediate = pause, 0
		b.steps++
	}
	return b.immediate == leastImmediate
}

// observeRetries adds a caveat if a process retries failed connections without a pause.
func (r *run) observeRetries() {
	type process struct {
		retries  retries
		backoffs map[netip.AddrPort]*backoff
	}
	processes := map[string]*process{}
	for _, name := range r.system.ownProcesses() {
		processes[name] = &process{backoffs: map[netip.AddrPort]*backoff{}}
	}
	observe := func(d simnet.Dial) {
		name, now := cmp.Or(d.Owner, d.Host), r.world.Now()
		p := processes[name]
		if p == nil {
			return
		}
		if p.retries.observe(d, now, len(r.result.History)) {
			r.reportBusyLoop(name, "connections to "+d.To.String()+", each right after one that failed")
		}
		if p.backoffs[d.To] == nil {
			p.backoffs[d.To] = &backoff{}
		}
		if b := p.backoffs[d.To]; b.observe(d, now) {
			r.addCaveat("a backoff may have overflowed: at %.3f s, %s retries failed connections to %v without a pause, "+
				"after its pauses have grown to %v", now.Seconds(), name, d.To, b.last)
		}
	}
	r.world.Net().OnDial(func(d simnet.Dial) { r.world.OutOfBand(func() { observe(d) }) })
}

// reportBusyLoop adds a caveat about a process that has made too many of something, such as requests.
func (r *run) reportBusyLoop(process, what string) {
	logged := ""
	if lines := r.lastLines[process]; len(lines) > 0 {
		logged = "; its last line is: " + text.Shorten(lines[len(lines)-1])
	}
	r.addCaveat("the application seems to loop without a pause, which also makes runs slow: "+
		"in each of the %d s before %.3f s, %s made over %d %s%s", busySeconds, r.world.Now().Seconds(), process, calmRate, what, logged)
}

// The limits of a loopDetector.
const (
	calmRate     = 100 // calls in a second that need no explanation
	perOperation = 10  // further calls that each operation of a client explains
	busySeconds  = 3   // in a row; a program may well load many keys at its start
)

// A loopDetector counts calls, to find a program that repeats one without a pause.
type loopDetector struct {
	second     time.Duration // the beginning of the second that is being counted
	operations int           // the number of the clients' operations at the first call in that second
	calls      int           // in that second
	isBusy     bool          // these are too many
	streak     int           // the busy seconds in a row, including that one if it is busy
}

// count counts a call, given the time and the number of the clients' operations so far. It reports whether the call completes
// busySeconds.
func (d *loopDetector) count(now time.Duration, operations int) (isLoop bool) {
	if second := now.Truncate(time.Second); second != d.second {
		next := loopDetector{second: second, operations: operations}
		if d.isBusy && second == d.second+time.Second {
			next.streak = d.streak
		}
		*d = next
	}
	d.calls++
	if d.isBusy || d.calls <= calmRate+perOperation*(operations-d.operations) {
		return false
	}
	d.isBusy = true
	d.streak++
	return d.streak == busySeconds
}
