// Package limit bounds what untrusted input may cost. Each check takes linear time and runs before the step that
// would take much more time or memory than the size of the input suggests: decoding a list of empty objects,
// or compiling a pattern.
//
// The limits apply to requests, never to log entries or stored data, which may be older than a limit.
package limit

import "tribune/impl/base/fault"

// MaxName is the size limit of a key, and of a name or an ID, in bytes.
const MaxName = 16 << 10

// MaxTxnOps limits the operations of a transaction.
const MaxTxnOps = 128

// Names returns an error of kind fault.TooLarge if a name is longer than MaxName. The message calls it what.
func Names(what string, names ...string) error {
	for _, name := range names {
		if len(name) > MaxName {
			return fault.New(fault.TooLarge, "the %s %.32q... has %d bytes, more than the limit of %d", what, name,
				len(name), MaxName)
		}
	}
	return nil
}
