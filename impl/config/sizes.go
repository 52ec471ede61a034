package config

import (
	"errors"
	"fmt"

	"tribune/impl/base/sizes"
)

// Sizes holds the sizes of the log's segments, of raft's messages, and of buffers and caches. In each field, zero
// selects the default.
type Sizes = sizes.Limits

const (
	// segmentKey was accepted with any value before it had an effect. So Load warns of an unusable value, and uses the
	// default.
	segmentKey   = "raft_logstore.wal.segment_size_mb"
	minSegmentMB = 0.001
	maxSegmentMB = 1024

	minSize = 256
	maxSize = 1<<30 - 1 // twice that fits into an int on every platform
)

// A sizeSetting is a setting with its range.
type sizeSetting struct {
	key       string
	doc       string
	field     func(*Sizes) *int
	low, high int
}

func wholeSizes() []sizeSetting {
	return []sizeSetting{
		{"limits.raft_message_entries", "for servers: maximum number of log entries in a message to a follower",
			func(s *Sizes) *int { return &s.MessageEntries }, 1, 1024}, // raft refuses more
		{"limits.raft_message_size", "for servers: bytes of log entries in a message to a follower",
			func(s *Sizes) *int { return &s.Message }, minSize, maxSize},
		{"limits.raft_cache_size", "for servers: bytes of the latest log entries that are kept in memory",
			func(s *Sizes) *int { return &s.LogCache }, minSize, maxSize},
		{"limits.raft_backlog_size", "for servers: bytes of uncommitted writes on the leader",
			func(s *Sizes) *int { return &s.Backlog }, minSize, maxSize},
		{"limits.restore_chunk_size", "for servers: bytes of a restored snapshot in one log entry",
			func(s *Sizes) *int { return &s.RestoreChunk }, minSize, 32 << 20}, // as large as a value
		{"limits.request_buffer_size", "bytes of large requests in progress",
			func(s *Sizes) *int { return &s.Requests }, minSize, maxSize},
		{"limits.response_buffer_size", "bytes of large responses that wait for their readers",
			func(s *Sizes) *int { return &s.Responses }, minSize, maxSize},
		{"limits.cache_size", "bytes of results for ?cached",
			func(s *Sizes) *int { return &s.Cache }, minSize, maxSize},
		{"limits.acl_cache_size", "bytes of cached ACL tokens",
			func(s *Sizes) *int { return &s.ACLCache }, minSize, maxSize},
		{"limits.delta_cache_size", "bytes of catalog lists that are kept, so that only their differences need to be sent",
			func(s *Sizes) *int { return &s.DeltaCache }, minSize, maxSize},
		{"limits.delta_min_items", "for servers: number of items from which a catalog list is sent as differences",
			func(s *Sizes) *int { return &s.DeltaMinItems }, 1, maxSize},
	}
}

func sizeSettings() []setting {
	all := []setting{
		{segmentKey, "", "for servers: size of a new file of the raft log, in MiB; 0.001 to 1024",
			func(c *Config) any { return &c.Sizes.SegmentMB }},
	}
	for _, s := range wholeSizes() {
		all = append(all, setting{s.key, "", s.doc + " (not in Consul)", func(c *Config) any { return s.field(&c.Sizes) }})
	}
	return all
}

// ValidateSizes returns an error that names the key of each size that is out of range.
func ValidateSizes(given Sizes) error {
	given = given.WithDefaults()
	errs := []error{validateSegment(given.SegmentMB)}
	for _, s := range wholeSizes() {
		if n := *s.field(&given); n < s.low || n > s.high {
			errs = append(errs, fmt.Errorf("%s: %d is not between %d and %d; remove the key to get the default, %d",
				s.key, n, s.low, s.high, *s.field(new(sizes.Default()))))
		}
	}
	return errors.Join(errs...)
}

func validateSegment(mb float64) error {
	if mb >= minSegmentMB && mb <= maxSegmentMB {
		return nil
	}
	return fmt.Errorf("%s: %v is not between %v and %v", segmentKey, mb, minSegmentMB, maxSegmentMB)
}

// setSegmentSize applies a file's value for segmentKey.
func (c *Config) setSegmentSize(value any) {
	var mb float64
	if err := assignValue(&mb, value); err != nil || mb != 0 && validateSegment(mb) != nil {
		c.Warnings = append(c.Warnings, fmt.Sprintf("%s: %v is ignored; give a number of MiB between %v and %v",
			segmentKey, value, minSegmentMB, maxSegmentMB))
		return
	}
	c.Sizes.SegmentMB = mb
}
