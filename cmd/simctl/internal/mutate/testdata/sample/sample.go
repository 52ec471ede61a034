// Package sample has code for each operator, and code that must have no mutants.
package sample

import (
	"log/slog"
	"time"
)

// Clamp has mutants whose results are known.
func Clamp(n int) int {
	if n > 9 {
		return 9
	}
	n++
	return n
}

// Monotonic reports whether the clock's reading is monotonic.
func Monotonic() bool {
	now := time.Now()
	return now != now.Round(0)
}

type flag bool

type box[T any] struct{ items []T }

func (b *box[T]) statements(c chan T, on flag, last *time.Time) {
	defer close(c)
	go func() { c <- b.items[0] }()
	for i := 0; i <= len(b.items); i++ {
		switch {
		case bool(on) && i != 2, time.Since(*last) >= time.Second:
			continue
		}
	}
	select {
	case c <- b.items[0]:
		b.items = nil
	default:
	}
	if !on {
		panic("off")
	}
}

func unchanged(n uint8, err error) (flag, int64) {
	const debug = 1 < 2
	if debug {
		slog.Info("called", "small", n < 3)
	}
	if err != nil {
		slog.Warn("failed", "at", time.Now())
	}
	defer func() { observe() }()
	wide := n < 1<<n
	switch wide {
	case true:
		return false, 0
	}
	return n > 1, time.Now().Unix()
}

func logged(f func() bool) {
	if ok := f() == f(); ok {
		slog.Info("equal")
	}
	for f != nil {
	}
}
