package cluster

import (
	"cmp"
	"slices"
	"time"
)

// Commits is a history of the commit index, in order of time and index.
type Commits []commit

type commit struct {
	at    time.Duration
	index uint64
}

// By returns the commit index that had been observed by the given time, or 0.
func (c Commits) By(at time.Duration) uint64 {
	i, _ := slices.BinarySearchFunc(c, at, func(c commit, at time.Duration) int { return cmp.Compare(c.at, at+1) })
	if i == 0 {
		return 0
	}
	return c[i-1].index
}

// When returns the time at which an entry was first observed as committed. It must have been.
func (c Commits) When(index uint64) time.Duration {
	i, _ := slices.BinarySearchFunc(c, index, func(c commit, index uint64) int { return cmp.Compare(c.index, index) })
	return c[i].at
}
