package liveness

import (
	"cmp"
	"testing"
	"time"

	"tribune/scenarios/spec"
)

func TestBacklog(t *testing.T) {
	const (
		heartbeats = 3 << 10   // bytes in a window
		narrowLink = 200 << 10 // likewise
		far        = 100_000   // entries
	)
	var (
		slowest = Link{Step: 300 * time.Millisecond}
		lan     = Link{Step: 3 * time.Millisecond}
		lossy   = Link{Step: 3 * time.Millisecond, Loss: 0.02}
		narrow  = Link{Step: 3 * time.Millisecond, Bandwidth: minBandwidth}
	)
	for name, c := range map[string]struct {
		sizes          spec.AgentSizes
		link           Link // slowest, if not set
		snapshot       uint64
		behind         uint64
		entries, bytes uint64 // in each window
		windows        int
		want           bool
	}{
		"it keeps up":                 {entries: 5000, bytes: narrowLink, windows: 5},
		"it fetches small entries":    {behind: far, entries: 100, bytes: heartbeats, windows: 5, want: true},
		"it has caught up":            {behind: 300, entries: 100, bytes: heartbeats, windows: 5},
		"it gets no entries":          {behind: far, bytes: heartbeats, windows: 5},
		"it gets one message":         {behind: far, entries: 64, bytes: heartbeats + 64*smallEntry, windows: 5},
		"it gets two short messages":  {sizes: spec.AgentSizes{MessageEntries: 4}, behind: far, entries: 8, windows: 5, want: true},
		"it gets one short message":   {sizes: spec.AgentSizes{MessageEntries: 4}, behind: far, entries: 4, windows: 5},
		"it gets two small messages":  {sizes: spec.AgentSizes{Message: 256}, behind: far, entries: 2, windows: 5, want: true},
		"it fetches large entries":    {behind: far, entries: 1, bytes: narrowLink, windows: 100, want: true},
		"it receives a large message": {behind: far, bytes: narrowLink, windows: 10, want: true},
		"it receives a snapshot":      {snapshot: 20 << 20, behind: far, bytes: narrowLink, windows: 100, want: true},
		"a transfer never ends":       {snapshot: 5 << 20, behind: far, bytes: narrowLink, windows: 100},

		"it fetches small entries on a LAN": {link: lan, behind: far, entries: 3000, windows: 5, want: true},
		"it trickles on a LAN":              {link: lan, behind: far, entries: 1000, bytes: narrowLink, windows: 5},
		"it fetches large entries on a LAN": {link: lan, behind: far, entries: 1, bytes: 1 << 20, windows: 5, want: true},
		"loss explains its speed":           {link: lossy, behind: far, entries: 1000, windows: 5, want: true},
		"loss does not explain its speed":   {link: lossy, behind: far, entries: 200, bytes: 200 * smallEntry, windows: 5},
		"a narrow link explains its speed":  {link: narrow, behind: far, entries: 1, bytes: narrowLink, windows: 5, want: true},
	} {
		b := NewBacklog(c.sizes, func() uint64 { return c.snapshot })
		for i := range c.windows {
			s := Sample{At: time.Duration(i+1) * backlogWindow, End: uint64(i) * c.entries, Received: c.bytes, Link: cmp.Or(c.link, slowest)}
			s.Goal = max(s.End, c.behind)
			if b.IsDue(s.At-time.Millisecond) || !b.IsDue(s.At) {
				t.Fatalf("%s: IsDue() does not become true at %v", name, s.At)
			}
			b.Add(s)
		}
		if got := b.Shrinks(); got != c.want {
			t.Errorf("%s: Shrinks() = %t, want %t", name, got, c.want)
		}
	}
}
