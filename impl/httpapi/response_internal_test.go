package httpapi

import (
	"encoding/json"
	"net/http/httptest"
	"slices"
	"testing"

	"tribune/impl/api"
)

func TestFewLargeItemsAreStreamed(t *testing.T) {
	entry := &api.DirEntry{Key: "[]", Value: make([]byte, 750_000)}
	txn := api.TxnResponse{Results: slices.Repeat([]api.TxnResult{{KV: entry}}, 3)}
	for _, v := range []any{[]*api.DirEntry{entry, entry, entry}, txn, txnReadResponse{txn, metaInBody{Index: 7}}} {
		if _, list := cutLongList(v); !list.IsValid() {
			t.Errorf("cutLongList(%T) found no list, want its 3 items", v)
		}
		plain, _ := json.Marshal(v) // an error shows as a difference
		indented, _ := json.MarshalIndent(v, "", indent)
		for target, want := range map[string]string{"/": string(plain), "/?pretty": string(indented) + "\n"} {
			w := httptest.NewRecorder()
			(&server{encodeSem: make(chan struct{}, 1)}).writeJSON(w, httptest.NewRequest("GET", target, nil), v)
			if got := w.Body.String(); got != want {
				t.Errorf("writeJSON(%T) for %s = %d bytes, %.200s; want %d bytes, %.200s", v, target, len(got), got, len(want), want)
			}
		}
	}
}
