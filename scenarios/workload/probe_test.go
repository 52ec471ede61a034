package workload

import (
	"errors"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"tribune/scenarios/workload/deadline"
)

// Each read takes 2 s.
func TestReadKeys(t *testing.T) {
	errRefused := errors.New("refused")
	for name, c := range map[string]struct {
		keys     int
		capacity int    // further concurrent reads fail
		lost     string // a key that cannot be read
		flaky    bool   // the first read of each tenth key fails
		within   time.Duration
		want     error
	}{
		"few keys":           {keys: 5, capacity: 1, within: 10 * time.Second},
		"the most keys":      {keys: 10_000, capacity: 100, within: 200 * time.Second},
		"some reads fail":    {keys: 10_000, capacity: 100, flaky: true, within: deadline.FinalReads},
		"a narrow link":      {keys: 1000, capacity: 1, within: 2010 * time.Second},
		"an unreadable key":  {keys: 1000, capacity: 100, lost: sharedKey(500), within: 5 * time.Minute, want: errRefused},
		"nothing is allowed": {keys: 1000, within: time.Minute, want: errRefused},
	} {
		synctest.Test(t, func(t *testing.T) {
			var keys []string
			for i := range c.keys {
				keys = append(keys, sharedKey(i))
			}
			var mu sync.Mutex
			running := 0
			tries := map[string]int{}
			succeeded := map[string]bool{}
			start := time.Now()
			err := readKeys(keys, func(key string) error {
				mu.Lock()
				defer mu.Unlock()
				tries[key]++
				isUnlucky := c.flaky && tries[key] == 1 && strings.HasSuffix(key, "0")
				if running >= c.capacity || key == c.lost || isUnlucky {
					return errRefused
				}
				running++
				mu.Unlock()
				time.Sleep(2 * time.Second)
				mu.Lock()
				running--
				succeeded[key] = true
				return nil
			})
			isComplete := len(succeeded) == c.keys
			if took := time.Since(start); !errors.Is(err, c.want) || took > c.within || isComplete != (c.want == nil) {
				t.Errorf("%s: readKeys() = %v after %v, with %d of %d keys read; want %v within %v",
					name, err, took, len(succeeded), c.keys, c.want, c.within)
			}
		})
	}
}
