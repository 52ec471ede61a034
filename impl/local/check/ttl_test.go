package check_test

import (
	"strings"
	"testing"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
)

func TestTTLExpires(t *testing.T) {
	inWorld(t, func(w *world) {
		const ttl = 10 * time.Second
		k := w.start(api.CheckDefinition{TTL: ttl})
		r := <-w.results
		w.wantResult(r, api.HealthCritical, "TTL expired")
		if r.elapsed != ttl {
			t.Errorf("the check expired after %v, want %v", r.elapsed, ttl)
		}
		time.Sleep(time.Hour)
		w.wantNoResult() // the expiry is reported only once
		for _, status := range []string{api.HealthPassing, api.HealthWarning, api.HealthCritical} {
			if _, err := k.Touch(status, "I am "+status); err != nil {
				t.Error(err)
			}
			w.wantResult(<-w.results, status, "I am "+status)
			time.Sleep(ttl - time.Millisecond)
			w.wantNoResult()
		}
		if _, err := k.Touch(api.HealthPassing, "ok"); err != nil {
			t.Error(err)
		}
		reported := <-w.results
		if r = <-w.results; r.elapsed-reported.elapsed != ttl {
			t.Errorf("the check expired %v after the update, want %v", r.elapsed-reported.elapsed, ttl)
		}
		w.wantResult(r, api.HealthCritical, "TTL expired (last output before timeout follows): ok")

		k.Renew()
		time.Sleep(ttl / 2)
		k.Renew()
		time.Sleep(ttl - time.Millisecond)
		w.wantNoResult()
		w.wantResult(<-w.results, api.HealthCritical, "TTL expired (last output before timeout follows): ok")
		w.stopPromptly(k)
		time.Sleep(time.Hour)
		w.wantNoResult()
	})
}

// A Touch at the moment of expiry may run before or after it. Either way, its status is the last one reported.
func TestTouchAtExpiry(t *testing.T) {
	inWorld(t, func(w *world) {
		k := w.start(api.CheckDefinition{TTL: time.Second})
		for range 100 {
			time.Sleep(time.Second)
			if _, err := k.Touch(api.HealthPassing, "ok"); err != nil {
				t.Error(err)
			}
			var last result
			for last.status != api.HealthPassing {
				last = <-w.results
			}
			w.wantNoResult()
		}
		w.stopPromptly(k)
	})
}

func TestTTLKeepsStartOfLongOutput(t *testing.T) {
	inWorld(t, func(w *world) {
		k := w.start(api.CheckDefinition{TTL: time.Minute, OutputMaxSize: 10})
		for output, want := range map[string]string{
			"ten bytes!":          "ten bytes!",
			"ten bytes! and more": "ten bytes! ... (captured 10 of 19 bytes)",
		} {
			if _, err := k.Touch(api.HealthPassing, output); err != nil {
				t.Error(err)
			}
			w.wantResult(<-w.results, api.HealthPassing, want)
		}
		w.stopPromptly(k)
		k = w.start(api.CheckDefinition{TTL: time.Minute})
		if _, err := k.Touch(api.HealthPassing, strings.Repeat("x", 4097)); err != nil {
			t.Error(err)
		}
		w.wantResult(<-w.results, api.HealthPassing, strings.Repeat("x", 4096)+" ... (captured 4096 of 4097 bytes)")
		w.stopPromptly(k)
	})
}

func TestTouchErrors(t *testing.T) {
	inWorld(t, func(w *world) {
		k := w.start(api.CheckDefinition{TTL: time.Minute})
		if _, err := k.Touch("fine", ""); err == nil || err.Error() != "Invalid check status: 'fine'" ||
			fault.Of(err) != fault.Invalid {
			t.Errorf("Touch() with an invalid status = %v, want fault.Invalid with Consul's message", err)
		}
		k.Stop()
		if _, err := k.Touch(api.HealthPassing, ""); fault.Of(err) != fault.NotFound {
			t.Errorf("Touch() of a stopped check = %v, want fault.NotFound", err)
		}
		k = w.start(api.CheckDefinition{CheckID: "web", TCP: "10.0.0.2:80", Interval: time.Minute})
		if _, err := k.Touch(api.HealthPassing, ""); err == nil ||
			err.Error() != `CheckID "web" does not have associated TTL` {
			t.Errorf("Touch() of a check without a TTL = %v, want Consul's message that it has none", err)
		}
		w.stopPromptly(k)
	})
}
