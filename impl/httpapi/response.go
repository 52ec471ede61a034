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

// A response that is a list of more than longList items is encoded and written in chunks of about chunkSize
// bytes. A slow client then pins only one chunk of JSON in memory, and encoding stops when it stops reading.
// Otherwise many slow readers of long lists could keep a leader busy.
const (
	longList  = 500
	chunkSize = 64 << 10
)

// indent is the indentation of pretty JSON for each level.
const indent = "    "

// writeJSON sends a value as JSON, indented if s.Pretty is set or the request has ?pretty.
func (s *server) writeJSON(w http.ResponseWriter, r *http.Request, v any) {
	resp, ok := v.(statusResponse)
	if !ok {
		resp = statusResponse{http.StatusOK, v}
	}
	pretty := s.Pretty || r.URL.Query().Has("pretty")
	if list := reflect.ValueOf(resp.value); list.Kind() == reflect.Slice && list.Len() > longList &&
		list.Type().Elem().Kind() != reflect.Uint8 {
		s.writeList(w, r, resp.status, list, pretty)
		return
	}
	b, err := encodeJSON(resp.value, pretty, "")
	if err != nil {
		s.fail(w, r, err)
		return
	}
	if pretty {
		b = append(b, '\n')
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(resp.status)
	_, _ = w.Write(b) // an error means that the client has gone
}

// encodeJSON returns the JSON of a value. In pretty JSON, each line except the first begins with
// prefix.
func encodeJSON(v any, pretty bool, prefix string) ([]byte, error) {
	b, err := marshal(v)
	if err != nil || !pretty {
		return b, err
	}
	var indented bytes.Buffer
	err = json.Indent(&indented, b, prefix, indent)
	return indented.Bytes(), err
}

// marshal is like json.Marshal, but encodes service instances with instanceJSON, which replaces some nil fields
// with empty values and may cache its result.
func marshal(v any) ([]byte, error) {
	switch v := v.(type) {
	case []api.CheckServiceNode:
		return instancesJSON(v)
	case api.CheckServiceNode:
		return instanceJSON(v)
	}
	return json.Marshal(v)
}

// writeList sends a long list in chunks.
func (s *server) writeList(w http.ResponseWriter, r *http.Request, status int, list reflect.Value, pretty bool) {
	opening, sep, closing := "[", ",", "]"
	if pretty {
		opening = "[\n" + indent
		sep = ",\n" + indent
		closing = "\n]\n"
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	chunk := bytes.NewBufferString(opening)
	for next := 0; next < list.Len(); {
		var err error
		if next, err = s.fillChunk(chunk, list, next, sep, pretty); err != nil {
			s.Logger.Error("could not encode a response", "url", r.URL.Path, "error", err)
			panic(http.ErrAbortHandler) // the client must not mistake a truncated list for a complete one
		}
		if _, err := w.Write(chunk.Bytes()); err != nil {
			return // the client has gone
		}
		chunk.Reset()
	}
	_, _ = io.WriteString(w, closing) // an error means that the client has gone
}

// fillChunk adds items from index i on until chunk is full or the list ends, and returns the next index.
// The semaphore s.encodeSem limits concurrent calls, so that encoding cannot starve the rest of the process.
func (s *server) fillChunk(chunk *bytes.Buffer, list reflect.Value, i int, sep string, pretty bool) (int, error) {
	s.encodeSem <- struct{}{}
	defer func() { <-s.encodeSem }()
	for ; i < list.Len() && chunk.Len() < chunkSize; i++ {
		item, err := encodeJSON(list.Index(i).Interface(), pretty, indent)
		if err != nil {
			return i, err
		}
		if i > 0 {
			chunk.WriteString(sep)
		}
		chunk.Write(item)
	}
	return i, nil
}
