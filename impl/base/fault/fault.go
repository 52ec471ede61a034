// Package fault gives errors a kind that is preserved on the wire. A server that forwarded a request,
// and the HTTP API in front of it, can then choose whether to retry and which status to return without
// parsing error messages. Consul's clients do match on the messages.
package fault

import (
	"errors"
	"fmt"
)

// Kind is the kind of a failure.
type Kind uint8

// The kinds. The numbers are sent between agents. After retries, the kind describes only the last attempt.
const (
	Internal    Kind = 0 // the default; also for invalid requests to which Consul responds with HTTP 500
	NoLeader    Kind = 1 // no leader was found, or the server has not caught up with one; nothing was done
	NotLeader   Kind = 2 // the server is not the leader, or is stepping down or shutting down; nothing was done
	Invalid     Kind = 3 // the request is invalid
	NotFound    Kind = 4
	Denied      Kind = 5
	TooLarge    Kind = 6
	Unavailable Kind = 7  // the server is unreachable or unable to serve; no effect, unless the call is an rpc.Stream
	Unknown     Kind = 8  // the request may or may not have taken effect
	Busy        Kind = 9  // over a limit; nothing was done
	Later       Kind = 10 // like Busy, but no other server can serve the request either: retry later
)

// Error messages that clients match on.
const (
	TextNoLeader         = "No cluster leader"
	TextNoPath           = "No path to datacenter"
	TextPermissionDenied = "Permission denied"
	TextNoQuery          = "Query not found"
)

type fault struct {
	kind Kind
	err  error
}

func (f *fault) Error() string { return f.err.Error() }
func (f *fault) Unwrap() error { return f.err }

// New returns an error of a kind. The format is that of fmt.Errorf.
func New(kind Kind, format string, args ...any) error {
	return &fault{kind, fmt.Errorf(format, args...)}
}

// Wrap gives an error a kind; nil stays nil.
func Wrap(kind Kind, err error) error {
	if err == nil {
		return nil
	}
	return &fault{kind, err}
}

// Of returns the kind of the outermost error in the chain that has one, else Internal.
func Of(err error) Kind {
	var f *fault
	if errors.As(err, &f) {
		return f.kind
	}
	return Internal
}

// names are the kinds' names for display, in the order of their numbers.
var names = [...]string{
	"internal", "no leader", "not the leader", "invalid", "not found", "denied", "too large", "unavailable",
	"unknown outcome", "busy", "later",
}

// Valid reports whether a number from the wire is a kind.
func (k Kind) Valid() bool { return int(k) < len(names) }

// String returns the kind's name for display.
func (k Kind) String() string {
	if !k.Valid() {
		return fmt.Sprintf("kind %d", uint8(k))
	}
	return names[k]
}

// All returns the errors joined by errors.Join, flattening nested joins. Any other non-nil error is
// returned as the only element.
func All(err error) []error {
	if err == nil {
		return nil
	}
	joined, ok := err.(interface{ Unwrap() []error })
	if !ok || err.Error() != errors.Join(joined.Unwrap()...).Error() { // fmt.Errorf can also wrap several errors
		return []error{err}
	}
	var all []error
	for _, e := range joined.Unwrap() {
		all = append(all, All(e)...)
	}
	return all
}
