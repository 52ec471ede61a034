// Package overview summarizes the catalog and the sessions for display: what is not passing, and the
// health of each service, node and instance. Servers search, sort and paginate, so that a response
// has at most PageSize items, however large the cluster is.
package overview

import (
	"time"

	"tribune/impl/api"
)

// PageSize is the largest number of items in a response.
const PageSize = 100

// Request selects a page of a list.
type Request struct {
	Node    string // only this node; ignored for sessions if ID is set
	Service string // only instances of this service; ignored for sessions
	ID      string // only the instance or session with this ID; Offset and Limit then apply to a session's locks
	Search  string // words that must all match an item; see ParseWords
	Offset  int
	Limit   int // at most PageSize; 0: PageSize
	api.QueryOptions
}

// Page is one page of a list.
type Page[Item any] struct {
	Items []Item
	Total int // items on all pages
	// Nodes and Instances count everything that the request selects, before Search and Filter are applied.
	// They are zero for sessions.
	Nodes, Instances Counts

	QueryMeta api.QueryMeta `codec:"QueryMeta" json:"-"`
}

// Permissions report what the caller may read. Everything else is omitted from both items and counts.
type Permissions struct {
	Node, Service, Key func(name string) bool
	Session            func(node string) bool
}

// Counts are numbers of nodes or instances by status.
type Counts struct {
	Passing, Warning, Critical int
}

func (c *Counts) add(status string) {
	switch status {
	case api.HealthPassing:
		c.Passing++
	case api.HealthWarning:
		c.Warning++
	default:
		c.Critical++
	}
}

// Total returns the sum of the counts.
func (c Counts) Total() int { return c.Passing + c.Warning + c.Critical }

// Status returns the worst status that was counted, or passing if none was.
func (c Counts) Status() string {
	switch {
	case c.Critical > 0:
		return api.HealthCritical
	case c.Warning > 0:
		return api.HealthWarning
	}
	return api.HealthPassing
}

// Check is a check with the time of its last change of status, zero if unknown.
type Check struct {
	api.HealthCheck
	Since time.Time
}

// pageItems returns the items of the requested page.
func pageItems[Item any](items []Item, r Request) []Item {
	limit := PageSize
	if r.Limit > 0 {
		limit = min(r.Limit, PageSize)
	}
	items = items[min(max(r.Offset, 0), len(items)):]
	return items[:min(limit, len(items))]
}
