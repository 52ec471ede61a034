package httpapi_test

import (
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"tribune/impl/httpapi"
)

// transact sends a transaction to a handler whose backend fails all read-only transactions.
func transact(query, body string) *http.Response {
	h := httpapi.New(httpapi.Config{Backend: &fake{}, Logger: slog.New(slog.DiscardHandler),
		Settings: httpapi.Settings{MaxValueSize: 10, MaxTxnLen: 1000}})
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest("PUT", "/v1/txn"+query, strings.NewReader(body)))
	return w.Result()
}

func TestReadOptionsOfTransactions(t *testing.T) {
	for _, query := range []string{"?stale&consistent", "?index=x", "?wait=soon", "?max_stale=1"} {
		if r := transact(query, `[{"KV": {"Verb": "set", "Key": "a"}}]`); r.StatusCode != 200 {
			t.Errorf("write transaction with %s: status = %d, want 200", query, r.StatusCode)
		}
		if r := transact(query, `[{"KV": {"Verb": "get", "Key": "a"}}]`); r.StatusCode != 400 {
			t.Errorf("read transaction with %s: status = %d, want 400", query, r.StatusCode)
		}
	}
}

func TestHeadersOfReadOnlyTransaction(t *testing.T) {
	h := transact("", `[{"KV": {"Verb": "get", "Key": "a"}}]`).Header
	if h.Get("X-Consul-KnownLeader") == "" || h.Get("X-Consul-LastContact") == "" || h.Values("X-Consul-Index") != nil {
		t.Errorf("PUT /v1/txn: header = %v, want KnownLeader and LastContact but no index", h)
	}
}

func TestPrettyTransactionErrors(t *testing.T) {
	r := transact("?pretty", `[{"KV": {"Verb": "get", "Key": "a"}}]`)
	b, _ := io.ReadAll(r.Body)
	if !strings.HasPrefix(string(b), "{\n    \"Results\": null,") || r.StatusCode != 409 ||
		r.Header.Get("Content-Type") != "application/json" {
		t.Errorf("PUT /v1/txn = %d, Content-Type %q, body %s; want 409, application/json, indented, null Results",
			r.StatusCode, r.Header.Get("Content-Type"), b)
	}
}
