package rpc_test

import (
	"strings"
	"testing"
	"time"

	"tribune/harness/lab"
	"tribune/impl/fault"
	"tribune/impl/rpc"
)

// TestLargeResponsesWaitForSlots sends many large responses one after the other, and then some to a client
// that does not read them. Further ones are soon refused, and accepted again later.
func TestLargeResponsesWaitForSlots(t *testing.T) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		p := open(t, l)
		defer p.close(t)
		large := EchoRequest{Text: strings.Repeat("row ", 2000), Body: make([]byte, 3<<20)}
		started := time.Now()
		for range 20 {
			if a, err := p.call(t.Context(), large); err != nil || len(a.List) != 2000 {
				t.Fatalf("call() = %d rows, %v; want 2000", len(a.List), err)
			}
		}
		if took := time.Since(started); took > time.Second {
			t.Errorf("the calls took %v, want at most 1s: a response that is sent must free its slot", took)
		}
		far := l.Machine("slow", addr(3).String())
		slow := rpc.NewClient()
		unread := large
		unread.Wait = time.Second
		for range 20 {
			far.Do(func() {
				go func() { _, _ = rpc.Call[EchoResponse](t.Context(), slow, at(1).String(), "Echo", unread) }()
			})
		}
		time.Sleep(unread.Wait / 2)
		far.Cut()
		time.Sleep(unread.Wait)
		if _, err := p.call(t.Context(), large); fault.Of(err) != fault.Busy {
			t.Errorf("call() while unread responses are pending = %v, want fault.Busy", err)
		}
		far.Do(func() {
			if err := slow.Close(); err != nil {
				t.Error(err)
			}
		})
		time.Sleep(time.Minute)
		if _, err := p.call(t.Context(), large); err != nil {
			t.Error(err)
		}
	})
}
