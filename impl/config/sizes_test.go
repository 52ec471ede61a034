package config

import (
	"strings"
	"testing"
)

func TestSizes(t *testing.T) {
	segment := func(value string) string { return "raft_logstore { wal { segment_size_mb = " + value + " } }" }
	for _, c := range []struct {
		text         string
		want         Sizes
		warning, err string
	}{
		{text: segment("64"), want: Sizes{SegmentMB: 64}},
		{text: segment("0.004"), want: Sizes{SegmentMB: 0.004}},
		{text: segment("0") + " limits { cache_size = 0 }"},
		{text: `raft_logstore { backend = "wal" wal { other = 1 } verification { enabled = true } }`},
		{text: `raft_logstore { wal = "" }`},
		// These values were accepted when the key had no effect.
		{text: segment("-1"), warning: "segment_size_mb: -1 is ignored"},
		{text: segment("4096"), warning: "segment_size_mb: 4096 is ignored"},
		{text: segment(`"64MB"`), warning: "segment_size_mb: 64MB is ignored"},
		{text: "limits { raft_message_entries = 8 acl_cache_size = 4096 }", want: Sizes{MessageEntries: 8, ACLCache: 4096}},
		{text: "limits { raft_message_entries = 1025 }", err: "limits.raft_message_entries: 1025 is not between 1 and 1024"},
		{text: "limits { raft_backlog_size = 32 }", err: "remove the key to get the default, 33554432"},
		{text: "limits { cache_size = -1 }", err: "limits.cache_size: -1 is not between"},
	} {
		got, err := Load([]string{"-data-dir", "/d", "-bind", "127.0.0.1", "-node", "n", "-hcl", c.text})
		if err != nil || c.err != "" {
			if err == nil || c.err == "" || !strings.Contains(err.Error(), c.err) {
				t.Errorf("Load(%s) = %v, want error %q", c.text, err, c.err)
			}
			continue
		}
		warnings := strings.Join(got.Warnings, "\n")
		warned := strings.Contains(warnings, "segment_size_mb")
		if want := c.want.WithDefaults(); got.Sizes != want || warned != (c.warning != "") || !strings.Contains(warnings, c.warning) {
			t.Errorf("Load(%s) = %+v with warnings %q, want %+v and %q", c.text, got.Sizes, warnings, want, c.warning)
		}
	}
}
