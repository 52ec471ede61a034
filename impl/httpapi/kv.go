package httpapi

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/request"
	"tribune/impl/request/cutoff"
)

func (s *server) kv(w http.ResponseWriter, r *http.Request) (any, error) {
	key := strings.TrimPrefix(r.URL.Path, "/v1/kv/")
	q := r.URL.Query()
	o, err := options(r)
	if err != nil {
		return nil, err // also for writes, as in Consul
	}
	if s.CheckKeys {
		if err := checkKey(key); err != nil && (r.Method == http.MethodPut || !s.canListKey(r, key, o)) {
			return nil, err
		}
	}
	switch {
	case r.Method == http.MethodPut:
		return s.kvPut(r, key, q, o)
	case r.Method == http.MethodDelete:
		return s.kvDelete(r, key, q, o)
	case q.Has("keys"):
		return s.kvKeys(w, r, key, q, o)
	}
	return s.kvGet(w, r, key, q, o)
}

// canListKey reports whether the request's token can list a key that begins with prefix. Transactions can store
// keys that checkKey refuses, and these must remain readable and removable.
func (s *server) canListKey(r *http.Request, prefix string, o api.QueryOptions) bool {
	o.MinQueryIndex = 0
	resp, err := request.KVKeys().Do(r.Context(), s.Backend,
		api.KVKeysRequest{Prefix: prefix, Separator: "/", QueryOptions: o})
	return err == nil && len(resp.Keys) > 0
}

// checkKey refuses keys that have a ".." path segment, as they are or after being unescaped once
// more, and keys that begin or end with a space. The status and the start of the message match those of
// Consul 1.22 (hashicorp/consul#22822, #22850).
func checkKey(key string) error {
	if key != strings.Trim(key, " ") {
		return fault.New(fault.Internal, "invalid key name %q: it may neither begin nor end with a space", key)
	}
	paths := []string{key}
	if unescaped, err := url.PathUnescape(key); err == nil {
		paths = append(paths, unescaped)
	}
	for _, p := range paths {
		for segment := range strings.FieldsFuncSeq(p, func(r rune) bool { return r == '/' || r == '\\' }) {
			if segment == ".." {
				return fault.New(fault.Internal, "invalid key name %q: it may not have a \"..\" path segment", key)
			}
		}
	}
	return nil
}

// lockReadTimeout limits the read with which Consul's client begins to watch a lock that it has just acquired. That read
// does not block, so package cutoff does not guard it. The second that it lacks is for the response to the acquisition.
const lockReadTimeout = cutoff.Bound - time.Second

// readKeys sends a read of a key or a prefix.
func (s *server) readKeys(ctx context.Context, r api.KVRequest) (api.KVResponse, error) {
	mayBeLockRead := r.RequireConsistent && !r.Recurse && r.MinQueryIndex == 0
	if !mayBeLockRead {
		return request.KVGet().Do(ctx, s.Backend, r)
	}
	ctx, cancel := context.WithTimeout(ctx, lockReadTimeout)
	defer cancel()
	resp, err := request.KVGet().Do(ctx, s.Backend, r)
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		err = fault.New(fault.NoLeader, "%s: none has served this consistent read within %v: %w", fault.TextNoLeader, lockReadTimeout, err)
	}
	return resp, err
}

func (s *server) kvGet(w http.ResponseWriter, r *http.Request, key string, q url.Values,
	o api.QueryOptions) (any, error) {
	recurse := q.Has("recurse")
	if key == "" && !recurse {
		return nil, fault.New(fault.Invalid, "Missing key name")
	}
	resp, err := s.readKeys(r.Context(), api.KVRequest{Key: key, Recurse: recurse, QueryOptions: o})
	if err != nil {
		return nil, err
	}
	writeMeta(w, resp.QueryMeta)
	if len(resp.Entries) == 0 {
		w.WriteHeader(http.StatusNotFound)
		return nil, nil
	}
	if q.Has("raw") && !recurse {
		h := w.Header()
		h.Set("Content-Type", "text/plain")
		h.Set("Content-Security-Policy", "sandbox") // a browser must not run stored scripts
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Content-Length", fmt.Sprint(len(resp.Entries[0].Value)))
		_, _ = w.Write(resp.Entries[0].Value) // an error means that the client has gone
		return nil, nil
	}
	for i, e := range resp.Entries {
		if e.Value != nil && len(e.Value) == 0 {
			empty := *e
			empty.Value = nil // shown as null
			resp.Entries[i] = &empty
		}
	}
	return resp.Entries, nil
}

func (s *server) kvKeys(w http.ResponseWriter, r *http.Request, prefix string, q url.Values,
	o api.QueryOptions) (any, error) {
	separator := q.Get("seperator") // Consul's original misspelling, which it still accepts
	if q.Has("separator") {
		separator = q.Get("separator")
	}
	resp, err := request.KVKeys().Do(r.Context(), s.Backend,
		api.KVKeysRequest{Prefix: prefix, Separator: separator, QueryOptions: o})
	if err != nil {
		return nil, err
	}
	writeMeta(w, resp.QueryMeta)
	if len(resp.Keys) == 0 && prefix != "" {
		w.WriteHeader(http.StatusNotFound)
		return nil, nil
	}
	if q.Has("escaped") { // JSON cannot hold a key that is not UTF-8
		for i, key := range resp.Keys {
			resp.Keys[i] = url.PathEscape(key)
		}
	}
	return nonNil(resp.Keys), nil
}

func (s *server) kvPut(r *http.Request, key string, q url.Values, o api.QueryOptions) (any, error) {
	if key == "" {
		return nil, fault.New(fault.Invalid, "Missing key name")
	}
	if err := checkExclusive(q, "cas", "acquire", "release"); err != nil {
		return nil, err
	}
	flags, _, err := uintParameter(q, "flags")
	if err != nil {
		return nil, err
	}
	cas, isCAS, err := uintParameter(q, "cas")
	if err != nil {
		return nil, err
	}
	req := api.KVApplyRequest{
		Op:           api.KVSet,
		Entry:        api.DirEntry{Key: key, Flags: flags},
		WriteOptions: api.WriteOptions{Datacenter: o.Datacenter, Token: o.Token},
	}
	if isCAS {
		req.Op = api.KVCAS
		req.Entry.ModifyIndex = cas
	}
	if req.Entry.Value, err = s.readValue(r); err != nil {
		return nil, err
	}
	switch {
	case q.Has("acquire"):
		req.Op = api.KVLock
		req.Entry.Session = q.Get("acquire")
	case q.Has("release"):
		req.Op = api.KVUnlock
		req.Entry.Session = q.Get("release")
	}
	return s.kvApply(r, req)
}

// textValueLimit is the end of the error for a value that is too large. Vault's storage backend matches on
// "Value exceeds", the text of older Consul releases.
const textValueLimit = "Value exceeds %d byte limit. See " +
	"https://developer.hashicorp.com/docs/agent/config/config-files#kv_max_value_size."

// readValue reads the body of a PUT. It does not preallocate by Content-Length, which the client controls.
func (s *server) readValue(r *http.Request) ([]byte, error) {
	tooLarge := func(size string) error {
		return fault.New(fault.TooLarge, "Request body(%s bytes) too large, max size: %d bytes. "+textValueLimit, size,
			s.MaxValueSize, s.MaxValueSize)
	}
	if r.ContentLength > int64(s.MaxValueSize) {
		return nil, tooLarge(fmt.Sprint(r.ContentLength))
	}
	b, err := io.ReadAll(io.LimitReader(r.Body, int64(s.MaxValueSize)+1))
	if err != nil {
		return nil, fault.New(fault.Invalid, "reading the request body: %w", err)
	}
	if len(b) > s.MaxValueSize {
		return nil, tooLarge(fmt.Sprintf("over %d", s.MaxValueSize))
	}
	return b, nil
}

func (s *server) kvDelete(r *http.Request, key string, q url.Values, o api.QueryOptions) (any, error) {
	if err := checkExclusive(q, "recurse", "cas"); err != nil {
		return nil, err
	}
	req := api.KVApplyRequest{
		Op:           api.KVDelete,
		Entry:        api.DirEntry{Key: key},
		WriteOptions: api.WriteOptions{Datacenter: o.Datacenter, Token: o.Token},
	}
	cas, isCAS, err := uintParameter(q, "cas")
	switch {
	case q.Has("recurse"):
		req.Op = api.KVDeleteTree
	case key == "":
		return nil, fault.New(fault.Invalid, "Missing key name")
	case err != nil:
		return nil, err
	case isCAS:
		req.Op = api.KVDeleteCAS
		req.Entry.ModifyIndex = cas
	}
	return s.kvApply(r, req)
}

func (s *server) kvApply(r *http.Request, req api.KVApplyRequest) (any, error) {
	resp, err := request.KVApply().Do(r.Context(), s.Backend, req)
	if err != nil {
		return nil, err
	}
	return resp.OK, nil
}

// checkExclusive returns an error if more than one of the named parameters is present.
func checkExclusive(q url.Values, names ...string) error {
	present := 0
	for _, name := range names {
		if q.Has(name) {
			present++
		}
	}
	if present > 1 {
		return fault.New(fault.Invalid, "Conflicting flags: %s\n", q.Encode())
	}
	return nil
}
