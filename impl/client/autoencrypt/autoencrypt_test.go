package autoencrypt

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"tribune/impl/pki"
	"tribune/impl/pki/tlsconfig"
	"tribune/impl/pki/tlstest"
)

func TestRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ca, store := tlstest.NewCA(t), tlsconfig.NewStore(&tlsconfig.Bundle{})
		var issued atomic.Int32
		start := time.Now()
		go Run(t.Context(), store, func(_ context.Context, csr []byte) (string, error) {
			if time.Since(start) < time.Minute {
				return "", errors.New("no server")
			}
			issued.Add(1)
			return pki.IssueFor(ca.Pair, csr, pki.Client.Identity("dc1", "consul"), time.Now(), 72*time.Hour)
		}, slog.New(slog.DiscardHandler))
		sleepAndCheck := func(d time.Duration, want int32) {
			t.Helper()
			time.Sleep(d)
			if got := issued.Load(); got != want {
				t.Errorf("after %v: Run() obtained %d certificates, want %d", time.Since(start), got, want)
			}
		}
		sleepAndCheck(time.Minute+maxRetry, 1)
		sleepAndCheck(35*time.Hour, 1)
		sleepAndCheck(21*time.Hour, 2)
		store.ReportRejected()
		sleepAndCheck(time.Second, 3)
		store.ReportRejected() // within minRenewalInterval of the renewal, so it must be ignored
		sleepAndCheck(time.Minute, 3)
	})
}
