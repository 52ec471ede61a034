package api

import "sync/atomic"

// ListDelta describes a list of the catalog by its differences from an earlier list, the base. Only servers send it,
// and only to a client agent that has set CatalogRequest.AcceptDelta.
type ListDelta struct {
	Name  string     // of the list that the edits produce; no other list ever has this name
	Base  string     // name of the base; empty if the base is the empty list
	Edits []ListEdit // each produces the next items of the list
}

// A ListEdit stands for Keep items of the base, beginning at index From, and then the next Add items of List.Items.
type ListEdit struct{ From, Keep, Add int }

// CachedJSON holds the encoding of an item that many responses share. It is safe for concurrent use.
type CachedJSON struct {
	limit int
	text  atomic.Pointer[[]byte]
}

// NewCachedJSON returns an empty cache for an encoding of at most limit bytes.
func NewCachedJSON(limit int) *CachedJSON { return &CachedJSON{limit: limit} }

// Get returns the cached encoding, which the caller must not change. If there is none, Get calls encode.
func (c *CachedJSON) Get(encode func() ([]byte, error)) ([]byte, error) {
	if cached := c.text.Load(); cached != nil {
		return *cached, nil
	}
	text, err := encode()
	if err == nil && len(text) <= c.limit {
		c.text.Store(&text)
	}
	return text, err
}
