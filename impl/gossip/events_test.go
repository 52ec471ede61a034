package gossip_test

import (
	"fmt"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
)

func TestFire(t *testing.T) {
	inWorld(t, func(w *world) {
		got := map[int]chan api.RawEvent{1: make(chan api.RawEvent, 100), 2: make(chan api.RawEvent, 1), 3: nil}
		for i := 1; i <= 3; i++ {
			w.events = got[i]
			w.start(i)
		}
		w.join(2, 1)
		w.join(3, 1)
		time.Sleep(5 * time.Second)
		for i := range 50 {
			if err := w.pool(1).Fire(fmt.Sprint("event", i), []byte("payload")); err != nil {
				w.Error(err)
			}
		}
		time.Sleep(10 * time.Second)
		if len(got[1]) != 50 {
			w.Errorf("the sender received %d events, want 50", len(got[1]))
		}
		for i := range 50 {
			if e := <-got[1]; e.Name != fmt.Sprint("event", i) || string(e.Payload) != "payload" || e.LTime == 0 {
				w.Errorf("event %d = %+v, want event%[1]d with its payload and a Lamport time", i, e)
			}
		}
		<-got[2] // drain the overflowed channel, whose capacity is 1; later events must still arrive
		if err := w.pool(3).Fire("last", nil); err != nil {
			w.Error(err)
		}
		time.Sleep(5 * time.Second)
		if e := <-got[2]; e.Name != "last" {
			w.Errorf("event after the channel overflowed = %+v, want last", e)
		}
		w.wantView(1, alive(1, 2, 3))
	})
}

func TestTooLargeEvent(t *testing.T) {
	inWorld(t, func(w *world) {
		w.start(1)
		if err := w.pool(1).Fire("large", make([]byte, 512)); fault.Of(err) != fault.TooLarge {
			w.Errorf("Fire() of 512 bytes = %v, want fault.TooLarge", err)
		}
		if err := w.pool(1).Fire("small", make([]byte, 400)); err != nil {
			w.Error(err)
		}
	})
}
