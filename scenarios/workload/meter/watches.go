package meter

import (
	"sort"
	"time"

	"tribune/scenarios/spec/measure"
)

// A Write is a write of a key that took effect, or may have.
type Write struct {
	Value        string // unique, or "" for a delete
	Call, Return time.Duration
	Acknowledged bool // otherwise it may take effect at any later time, or never
}

// A Watch holds what one client has learned about one key.
type Watch struct {
	Client string
	views  []keyView // one for each change
}

// A keyView is the value that a watcher has from a moment until its next keyView.
type keyView struct {
	value string
	since time.Duration
}

// See records the value in a response, which is "" if the key does not exist.
func (w *Watch) See(now time.Duration, value string) {
	if len(w.views) == 0 || w.views[len(w.views)-1].value != value {
		w.views = append(w.views, keyView{value, now})
	}
}

// AddWatch measures a watch that ends now, after Heal, against all writes of its key.
func (m *Meter) AddWatch(now time.Duration, watch *Watch, writes []Write) {
	byValue := map[string][]Write{}
	for _, w := range writes {
		byValue[w.Value] = append(byValue[w.Value], w)
	}
	for _, w := range writes {
		if !w.Acknowledged || w.Call >= m.healed {
			continue
		}
		caughtUp, e := watch.caughtUp(w, byValue, now)
		m.keepWorst(period(measure.WatchDelay, watch.Client, w.Return, caughtUp, e))
	}
}

// caughtUp returns the first time, from the acknowledgment of a write on, at which the watcher's value may be that of this
// write or of a later one. A response alone does not show that: it may have been under way, or repeat an old value.
func (w *Watch) caughtUp(write Write, byValue map[string][]Write, end time.Duration) (time.Duration, ending) {
	firstLater := sort.Search(len(w.views), func(i int) bool { return w.views[i].since > write.Return })
	for i := max(firstLater-1, 0); i < len(w.views); i++ {
		view := w.views[i]
		until := end
		if i+1 < len(w.views) {
			until = w.views[i+1].since
		}
		// A view can become right without a response: a delete restores the absence that the watcher last saw.
		rightFrom := until
		for _, source := range byValue[view.value] {
			mayBeLater := source.Return >= write.Call
			mayBeDelayed := !source.Acknowledged && view.since >= write.Call
			if mayBeLater || mayBeDelayed {
				rightFrom = min(rightFrom, source.Call)
			}
		}
		if rightFrom < until {
			return max(write.Return, view.since, rightFrom), finished
		}
	}
	return end, unfinished
}
