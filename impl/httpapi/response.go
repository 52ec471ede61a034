package httpapi

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"reflect"

	"tribune/impl/api"
)

// statusResponse is a handler's result that is sent with the given status code instead of 200.
type statusResponse struct {
	status int
	value  any
}

// A list of more than longList items is encoded and written in chunks of about chunkSize bytes. A slow
// client then pins only one chunk in memory, and items that it never reads are never encoded. Otherwise
// many slow readers of long lists could keep a leader busy.
const (
	longList  = 500
	chunkSize = 64 << 10
)

// indent is the indentation of pretty JSON for each level.
const indent = "    "

// writeJSON sends a value as JSON, indented if requested.
func (s *server) writeJSON(w http.ResponseWriter, r *http.Request, v any) {
	c, ok := v.(statusResponse)
	if !ok {
		c = statusResponse{http.StatusOK, v}
	}
	pretty := s.Pretty || r.URL.Query().Has("pretty")
	if list := reflect.ValueOf(c.value); list.Kind() == reflect.Slice && list.Len() > longList &&
		list.Type().Elem().Kind() != reflect.Uint8 {
		s.writeList(w, r, c.status, list, pretty)
		return
	}
	b, err := encoded(c.value, pretty, "")
	if err != nil {
		s.fail(w, r, err)
		return
	}
	if pretty {
		b = append(b, '\n')
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(c.status)
	_, _ = w.Write(b) // an error means that the client has gone
}

// encoded returns the JSON of a value. In pretty JSON, each line except the first begins with
// prefix.
func encoded(v any, pretty bool, prefix string) ([]byte, error) {
	b, err := marshal(v)
	if err != nil || !pretty {
		return b, err
	}
	var indented bytes.Buffer
	err = json.Indent(&indented, b, prefix, indent)
	return indented.Bytes(), err
}

// marshal is like json.Marshal, but encodes service instances with instanceJSON, which caches its result.
func marshal(v any) ([]byte, error) {
	switch v := v.(type) {
	case []api.CheckServiceNode:
		return instancesJSON(v)
	case api.CheckServiceNode:
		return instanceJSON(v)
	}
	return json.Marshal(v)
}

// writeList sends a long list item by item.
func (s *server) writeList(w http.ResponseWriter, r *http.Request, status int, list reflect.Value, pretty bool) {
	before, between, after := "[", ",", "]"
	if pretty {
		before = "[\n" + indent
		between = ",\n" + indent
		after = "\n]\n"
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	chunk := bytes.NewBufferString(before)
	for next := 0; next < list.Len(); {
		var err error
		if next, err = s.fill(chunk, list, next, between, pretty); err != nil {
			s.Logger.Error("could not encode a response", "url", r.URL.Path, "error", err)
			panic(http.ErrAbortHandler) // the client must not mistake a truncated list for a complete one
		}
		if _, err := w.Write(chunk.Bytes()); err != nil {
			return // the client has gone
		}
		chunk.Reset()
	}
	_, _ = io.WriteString(w, after) // an error means that the client has gone
}

// fill adds items to a chunk until it is full, and returns the index of the next item. The semaphore
// s.encoding limits concurrent calls, so that encoding cannot starve the rest of the process.
func (s *server) fill(chunk *bytes.Buffer, list reflect.Value, from int, between string, pretty bool) (int, error) {
	s.encoding <- struct{}{}
	defer func() { <-s.encoding }()
	for ; from < list.Len() && chunk.Len() < chunkSize; from++ {
		item, err := encoded(list.Index(from).Interface(), pretty, indent)
		if err != nil {
			return from, err
		}
		if from > 0 {
			chunk.WriteString(between)
		}
		chunk.Write(item)
	}
	return from, nil
}
