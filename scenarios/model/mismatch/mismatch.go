// Package mismatch defines the error of a comparison. It keeps what was found apart from what was expected, since
// reports show them on separate lines, and either may quote any text.
package mismatch

import (
	"errors"
	"fmt"
)

// An Error is a difference between a result and what was expected. Add context with [In] and [As], not fmt.Errorf,
// so that it becomes part of the right half.
type Error struct {
	Got, Want string
	cause     error
}

func (e *Error) Error() string { return e.Got + ", want " + e.Want }

// Unwrap returns the error to which e adds context, or nil.
func (e *Error) Unwrap() error { return e.cause }

// A Finding is the first half of an Error.
type Finding string

// Got describes what was found.
func Got(format string, args ...any) Finding { return Finding(fmt.Sprintf(format, args...)) }

// Want returns the Error of a finding and of what was expected in its place.
func (f Finding) Want(format string, args ...any) error {
	return &Error{Got: string(f), Want: fmt.Sprintf(format, args...)}
}

// In adds the place at which an error was found. It returns nil if err is nil.
func In(err error, format string, args ...any) error {
	if err == nil {
		return nil
	}
	place := fmt.Sprintf(format, args...)
	if e, found := errors.AsType[*Error](err); found {
		return &Error{Got: place + ": " + e.Got, Want: e.Want, cause: err}
	}
	return fmt.Errorf("%s: %w", place, err)
}

// As adds the source of an Error's expectation, such as "at the leader". It returns other errors unchanged.
func As(err error, source string) error {
	if e, found := errors.AsType[*Error](err); found {
		return &Error{Got: e.Got, Want: e.Want + ", as " + source, cause: err}
	}
	return err
}
