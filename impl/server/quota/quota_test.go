package quota_test

import (
	"testing"
	"testing/synctest"
	"time"

	"tribune/impl/base/fault"
	"tribune/impl/base/metrics"
	"tribune/impl/server/quota"
)

// TestQuota sends 100 reads and 100 writes at once, and 100 more writes after a second.
func TestQuota(t *testing.T) {
	for _, c := range []struct {
		limits        quota.Limits
		isLeader      bool
		reads, writes int // admitted at once
		laterWrites   int // writes admitted after a second
		kind          fault.Kind
	}{
		{quota.Limits{}, true, 100, 100, 100, 0},
		{quota.Limits{Mode: quota.Disabled, Read: 1, Write: 1}, true, 100, 100, 100, 0},
		{quota.Limits{Mode: quota.Permissive, Read: 1, Write: 1}, true, 100, 100, 100, 0},
		{quota.Limits{Mode: quota.Enforcing, Read: -1, Write: 5}, true, 100, 50, 5, fault.Later},
		{quota.Limits{Mode: quota.Enforcing, Read: 2, Write: 0}, false, 20, 0, 0, fault.Busy},
		{quota.Limits{Mode: quota.Enforcing, Read: 1e30, Write: 0.05}, false, 100, 1, 0, fault.Busy},
	} {
		synctest.Test(t, func(t *testing.T) {
			q := quota.New(c.limits, metrics.New())
			admitted := func(write bool) (n int) {
				for range 100 {
					err := q.Take(write, func() bool { return c.isLeader })
					if err == nil {
						n++
					} else if write && fault.Of(err) != c.kind {
						t.Errorf("limits %+v: write error = %v, want kind %v", c.limits, err, c.kind)
					}
				}
				return n
			}
			reads, writes := admitted(false), admitted(true)
			time.Sleep(time.Second)
			if laterWrites := admitted(true); reads != c.reads || writes != c.writes || laterWrites != c.laterWrites {
				t.Errorf("limits %+v admitted %d reads, %d writes and %d later writes; want %d, %d and %d",
					c.limits, reads, writes, laterWrites, c.reads, c.writes, c.laterWrites)
			}
		})
	}
}
