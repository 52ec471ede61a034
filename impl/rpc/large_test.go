package rpc_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/harness/lab"
	"tribune/impl/base/fault"
	"tribune/impl/base/memory"
	"tribune/impl/rpc"
)

// stall makes a new machine send a request several times, and cuts it off before the responses.
func stall(t *testing.T, l *lab.Lab, machine, count int, req EchoRequest) (closeClient func()) {
	host := l.Machine(fmt.Sprint("slow", machine), addr(machine).String())
	client := rpc.NewClient()
	req.Wait = time.Second
	for range count {
		host.Do(func() {
			go func() { _, _ = rpc.Call[EchoResponse](t.Context(), client, addrPort(1).String(), "Echo", req) }()
		})
	}
	time.Sleep(req.Wait / 2)
	host.Cut()
	time.Sleep(req.Wait)
	return func() { host.Do(func() { _ = client.Close() }) }
}

func TestStalledPeerHarmsOnlyItself(t *testing.T) {
	for name, req := range map[string]EchoRequest{
		"many rows":   {Text: strings.Repeat("row ", 2000), Pad: 3 << 20},
		"many bytes":  {Pad: 3 << 20},
		"below large": {Pad: 1 << 20},
	} {
		t.Run(name, func(t *testing.T) {
			lab.Test(t, func(t *testing.T, l *lab.Lab) {
				p := newPair(t, l)
				defer p.close(t)
				defer stall(t, l, 3, 150, req)()
				started := time.Now()
				for range 10 {
					if _, err := p.call(t.Context(), req); err != nil {
						t.Fatalf("call() beside a stalled peer = %v, want nil", err)
					}
				}
				if took := time.Since(started); took > time.Second {
					t.Errorf("the calls took %v, want at most 1s: a response that is sent must free its room", took)
				}
			})
		})
	}
}

func TestUnsentResponsesAreLimited(t *testing.T) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		p := newPair(t, l)
		defer p.close(t)
		defer stall(t, l, 3, 1, EchoRequest{Pad: 64 << 20})()
		defer stall(t, l, 4, 1, EchoRequest{Pad: 64 << 20})()
		medium := EchoRequest{Pad: 1 << 20}
		if _, err := p.call(t.Context(), medium); fault.Of(err) != fault.Busy || !strings.Contains(err.Error(), "128 MiB") {
			t.Errorf("call() beside 128 MiB of unsent responses = %v, want fault.Busy with the limit", err)
		}
		if _, err := p.call(t.Context(), EchoRequest{Pad: 32 << 10}); err != nil {
			t.Errorf("call() for a small response = %v, want nil", err)
		}
		time.Sleep(15 * time.Second)
		if _, err := p.call(t.Context(), medium); err != nil {
			t.Errorf("call() after the silent connections were closed = %v, want nil", err)
		}
	})
}

func TestResponseToAbortedRequestFreesItsRoom(t *testing.T) {
	const abortAfter = time.Second
	for name, abortable := range map[string]func(context.Context) (context.Context, context.CancelFunc){
		"timeout": func(ctx context.Context) (context.Context, context.CancelFunc) {
			return context.WithTimeout(ctx, abortAfter)
		},
		"cancellation": func(ctx context.Context) (context.Context, context.CancelFunc) {
			ctx, cancel := context.WithCancel(ctx)
			time.AfterFunc(abortAfter, cancel)
			return ctx, cancel
		},
	} {
		t.Run(name, func(t *testing.T) {
			lab.Test(t, func(t *testing.T, l *lab.Lab) {
				p := newPair(t, l)
				defer p.close(t)
				p.stopServer(t)
				late := rpc.BeforeQueueing(rpc.Handle("Late", p.echo), func(request context.Context) {
					<-request.Done()
					time.Sleep(time.Millisecond) // gRPC forgets the stream
				})
				p.serverHost.Do(func() {
					p.port = listen(t, addrPort(1))
					p.server = rpc.Serve(p.port, rpc.Handle("Echo", p.echo), late)
				})
				large := EchoRequest{Pad: 5 << 20} // a connection has no room for two
				ctx, cancel := abortable(t.Context())
				defer cancel()
				if _, err := rpc.Call[EchoResponse](ctx, p.client, addrPort(1).String(), "Late", large); err == nil {
					t.Fatal("Call() that is aborted = nil, want an error")
				}
				started := time.Now()
				_, err := p.call(t.Context(), large)
				if took := time.Since(started); err != nil || took > time.Second {
					t.Errorf("call() after an aborted one = %v after %v, want nil within 1s", err, took)
				}
			})
		})
	}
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
