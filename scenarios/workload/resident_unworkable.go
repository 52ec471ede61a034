package workload

import (
	"fmt"
	"slices"
	"strings"
)

// awaitFirstWrites gives a zone in which no resident has ever written as long as its agents may take to find the
// others. A zone that was cut off from the start has joined by then; if it still cannot write, no fault is to blame.
func (w *residents) awaitFirstWrites() {
	if w.unworkable() == "" {
		return
	}
	w.Cluster.Until(w.Remaining(w.Plan.Scenario.Recovery.Members.Duration), func() (bool, string) {
		return w.unworkable() == "", ""
	})
}

// unworkable describes a zone whose residents have tried to write and never succeeded. It returns "" if there is none.
func (w *residents) unworkable() string {
	zoneOf := func(r *residence) string { return w.Plan.Scenario.ZoneOf(r.node.Name()) }
	for _, failed := range w.all {
		if failed.wrote || failed.writeErr == nil {
			continue
		}
		zone := zoneOf(failed)
		if slices.ContainsFunc(w.all, func(r *residence) bool { return r.wrote && zoneOf(r) == zone }) {
			continue
		}
		who := "no application"
		if zone != "" {
			who += " in " + zone
		}
		return fmt.Sprintf("%s could write at any time; the last write on %s failed with: %s",
			who, failed.node.Name(), strings.TrimSpace(failed.writeErr.Error()))
	}
	return ""
}
