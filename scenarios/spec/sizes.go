package spec

import (
	"fmt"
	"reflect"
	"strings"
)

// AgentSizes holds the sizes of the agents' logs, messages, buffers and caches, under the last part of the agent's own keys.
// In each field, zero selects the agent's default. It converts to config.Sizes.
type AgentSizes struct {
	SegmentMB      float64 `yaml:"segment_size_mb"`
	MessageEntries int     `yaml:"raft_message_entries"`
	Message        int     `yaml:"raft_message_size"`
	LogCache       int     `yaml:"raft_cache_size"`
	Backlog        int     `yaml:"raft_backlog_size"`
	RestoreChunk   int     `yaml:"restore_chunk_size"`
	Requests       int     `yaml:"request_buffer_size"`
	Responses      int     `yaml:"response_buffer_size"`
	Cache          int     `yaml:"cache_size"`
	ACLCache       int     `yaml:"acl_cache_size"`
	DeltaCache     int     `yaml:"delta_cache_size"`
	DeltaMinItems  int     `yaml:"delta_min_items"`
}

// String lists the sizes that are set: "segment_size_mb 0.004, cache_size 16384".
func (s AgentSizes) String() string {
	var set []string
	v := reflect.ValueOf(s)
	for i := range v.NumField() {
		if size := v.Field(i); !size.IsZero() {
			set = append(set, fmt.Sprint(v.Type().Field(i).Tag.Get("yaml"), " ", size))
		}
	}
	return strings.Join(set, ", ")
}
