package consensus

import (
	"testing"

	"github.com/hashicorp/raft"
	"pgregory.net/rapid"
)

func TestLogCacheIsBoundedAndAgreesWithLog(t *testing.T) {
	const cachedBytes = 3000
	data := make([]byte, cachedBytes+1)
	sizes := rapid.SampledFrom([]int{1, cachedBytes / 3, len(data)})
	rapid.Check(t, func(t *rapid.T) {
		log := raft.NewInmemStore() // its writes never fail
		cache := &logCache{LogStore: log, maxBytes: cachedBytes}
		var last, term uint64
		t.Repeat(map[string]func(*rapid.T){
			"append": func(t *rapid.T) {
				for _, size := range rapid.SliceOfN(sizes, 1, 5).Draw(t, "sizes") {
					last++
					term++
					_ = cache.StoreLog(&raft.Log{Index: last, Term: term, Data: data[:size]})
				}
			},
			"truncate": func(t *rapid.T) {
				kept := rapid.Uint64Max(last).Draw(t, "kept")
				_ = cache.DeleteRange(kept+1, last)
				last = kept
			},
			"": func(t *rapid.T) {
				for index := range last + 2 {
					var got, want raft.Log
					err, wantErr := cache.GetLog(index, &got), log.GetLog(index, &want)
					if err != wantErr || got.Term != want.Term {
						t.Fatalf("GetLog(%d) = term %d, %v; want %d, %v", index, got.Term, err, want.Term, wantErr)
					}
				}
				size := 0
				for _, l := range cache.tail {
					size += len(l.Data)
				}
				if size > cachedBytes && len(cache.tail) > 1 {
					t.Fatalf("the cache holds %d bytes, want at most %d", size, cachedBytes)
				}
			},
		})
	})
}
