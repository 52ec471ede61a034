// Package wakeup wakes a goroutine that waits on a channel.
package wakeup

// Send wakes the reader of c without waiting for it. c must have a buffer of one, so that no wake-up is lost while
// the reader is busy, and several coalesce.
func Send(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
