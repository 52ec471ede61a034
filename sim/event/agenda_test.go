package event_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"tribune/sim/event"
)

func TestAgendaKeepsItsPlaceWhenReplaced(t *testing.T) {
	var now time.Duration
	l := event.New(func() int64 { return int64(now) })
	var got []string
	item := func(name string, at time.Duration) event.Item {
		return event.Item{At: at, Do: func() { got = append(got, name) }}
	}
	l.After(5, item("before", 5).Do)
	a := l.NewAgenda()
	a.Set([]event.Item{item("replaced", 5)}, 0)
	l.After(5, item("after", 5).Do)
	a.Set([]event.Item{item("past", 1), item("first", 5), item("early", 2), item("second", 5)}, 2)
	ctx, cancel := context.WithCancel(t.Context())
	l.After(5, cancel)
	now = 5
	l.Run(ctx, nil)
	if want := []string{"early", "before", "first", "second", "after"}; !slices.Equal(got, want) {
		t.Errorf("events ran in the order %q, want %q", got, want)
	}
}
