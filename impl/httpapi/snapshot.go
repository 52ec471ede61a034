package httpapi

import (
	"cmp"
	"errors"
	"io"
	"net/http"
	"time"

	"tribune/impl/api"
	"tribune/impl/base/fault"
	"tribune/impl/httpapi/stall"
	"tribune/impl/request"
)

const snapshotPath = "/v1/snapshot"

// RestoreGraceHeader is the header of PUT /v1/snapshot that holds a duration such as "10m": the grace period
// in which restored nodes can join and restored sessions can be renewed.
const RestoreGraceHeader = "X-Tribune-Restore-Grace"

func (s *server) snapshot(w http.ResponseWriter, r *http.Request) (any, error) {
	o, err := options(r)
	if err != nil {
		return nil, err
	}
	if r.Method == http.MethodGet {
		return nil, s.saveSnapshot(w, r, o)
	}
	if err = s.restoreSnapshot(r, o); err != nil {
		drain(w, r)
	}
	return respondEmpty(w, err)
}

func (s *server) saveSnapshot(w http.ResponseWriter, r *http.Request, o api.QueryOptions) error {
	stream, err := request.SnapshotSave().Do(r.Context(), s.Backend, o)
	if err != nil {
		return err
	}
	stall.AllowPauses(r)
	stream.Meta.ConsistencyLevel = "" // Consul does not send it here
	writeMeta(w, stream.Meta)
	w.Header().Set("Content-Type", "application/x-gzip")
	if err := stream.Run(r.Context(), http.NoBody, w); err != nil {
		s.Logger.Warn("could not send a snapshot", "to", r.RemoteAddr, "error", err)
		panic(http.ErrAbortHandler) // the client must not mistake a truncated archive for a complete one
	}
	return nil
}

func (s *server) restoreSnapshot(r *http.Request, o api.QueryOptions) error {
	if o.AllowStale {
		return errors.New("stale not allowed for restore")
	}
	text := cmp.Or(r.Header.Get(RestoreGraceHeader), "0")
	grace, err := time.ParseDuration(text)
	if err != nil || grace < 0 {
		return fault.New(fault.Invalid, "Invalid %s %q: want a duration such as 10m", RestoreGraceHeader, text)
	}
	stream, err := request.SnapshotRestore().Do(r.Context(), s.Backend, request.Restore{
		Grace: grace, WriteOptions: api.WriteOptions{Datacenter: o.Datacenter, Token: o.Token},
	})
	if err != nil {
		return err
	}
	return stream.Run(r.Context(), r.Body, io.Discard)
}
