package rpc_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/harness/lab"
	"tribune/impl/fault"
	"tribune/impl/internal/memory"
	"tribune/impl/rpc"
)

// TestLargeResponsesWaitForSlots sends many large responses one after the other, and then some to a client
// that cannot receive them. While those hold the slots, a further one is refused; later it succeeds.
func TestLargeResponsesWaitForSlots(t *testing.T) {
	t.Run("many rows", func(t *testing.T) { checkSlots(t, 2000) })
	t.Run("many bytes", func(t *testing.T) { checkSlots(t, 1) })
}

func checkSlots(t *testing.T, rows int) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		p := newPair(t, l)
		defer p.close(t)
		large := EchoRequest{Text: strings.Repeat("row ", rows), Body: make([]byte, 3<<20)}
		started := time.Now()
		for range 20 {
			if resp, err := p.call(t.Context(), large); err != nil || len(resp.List) != rows {
				t.Fatalf("call() = %d rows, %v; want %d", len(resp.List), err, rows)
			}
		}
		if took := time.Since(started); took > time.Second {
			t.Errorf("the calls took %v, want at most 1s: a response that is sent must free its slot", took)
		}
		slowHost := l.Machine("slow", addr(3).String())
		slowClient := rpc.NewClient()
		unread := large
		unread.Wait = time.Second
		for range 20 {
			slowHost.Do(func() {
				go func() {
					_, _ = rpc.Call[EchoResponse](t.Context(), slowClient, addrPort(1).String(), "Echo", unread)
				}()
			})
		}
		time.Sleep(unread.Wait / 2)
		slowHost.Cut()
		time.Sleep(unread.Wait)
		if _, err := p.call(t.Context(), large); fault.Of(err) != fault.Busy {
			t.Errorf("call() while unread responses are pending = %v, want fault.Busy", err)
		}
		slowHost.Do(func() {
			if err := slowClient.Close(); err != nil {
				t.Error(err)
			}
		})
		time.Sleep(time.Minute)
		if _, err := p.call(t.Context(), large); err != nil {
			t.Error(err)
		}
	})
}

func TestResponsesCountAgainstBudget(t *testing.T) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		p := newPair(t, l)
		defer p.close(t)
		var budget memory.Budget
		body := make([]byte, memory.Large)
		slow, releaseSlow := budget.Open(t.Context())
		defer releaseSlow()
		if err := memory.Charge(slow, slices.Repeat([][]byte{body}, 256)); err != nil {
			t.Fatal(err)
		}
		ctx, release := budget.Open(t.Context())
		defer release()
		if _, err := p.call(ctx, EchoRequest{Body: body}); fault.Of(err) != fault.Busy {
			t.Errorf("call() with an exhausted budget = %v, want fault.Busy", err)
		}
	})
}
