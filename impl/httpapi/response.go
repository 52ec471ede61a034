package httpapi

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"reflect"
	"strings"

	"tribune/impl/api"
	"tribune/impl/base/memory"
)

// statusResponse is a handler's result that is sent with the given status code instead of 200.
type statusResponse struct {
	status int
	value  any
}

// A list of more than longList items or longListSize bytes is encoded and written in chunks of about chunkSize
// bytes. A slow client then pins only one chunk of JSON in memory, and encoding stops when it stops reading.
// Otherwise many slow readers of long lists could keep a leader busy.
const (
	longList     = 500
	longListSize = 256 << 10
	chunkSize    = 64 << 10
)

// A cachedItem is an item of a list that is encoded once for all responses that contain it.
type cachedItem struct {
	item  any // points to the item
	cache *api.CachedJSON
}

// withCachedJSON pairs the items of a list with their caches.
func withCachedJSON[Item any](list api.List[Item]) []cachedItem {
	items := make([]cachedItem, len(list.Items))
	for i := range items {
		items[i] = cachedItem{&list.Items[i], list.JSON[i]}
	}
	return items
}

// indent is the indentation of pretty JSON for each level.
const indent = "    "

// writeJSON sends a value as JSON, indented if s.Pretty is set or the request has ?pretty.
func (s *server) writeJSON(w http.ResponseWriter, r *http.Request, v any) {
	resp, ok := v.(statusResponse)
	if !ok {
		resp = statusResponse{http.StatusOK, v}
	}
	pretty := s.Pretty || r.URL.Query().Has("pretty")
	frame, list := cutLongList(resp.value)
	b, err := encodeJSON(frame, pretty, "")
	if err != nil {
		s.fail(w, r, err)
		return
	}
	if pretty {
		b = append(b, '\n')
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(resp.status)
	if list.IsValid() {
		s.writeList(w, r, b, list, pretty)
		return
	}
	_, _ = w.Write(b) // an error means that the client has gone
}

// cutLongList returns the long list that v is or begins with, and v with an empty list in its place. If there is none,
// it returns v and the zero Value.
func cutLongList(v any) (frame any, list reflect.Value) {
	frame, items := []struct{}{}, v
	switch resp := v.(type) {
	case api.TxnResponse:
		items, resp.Results = resp.Results, []api.TxnResult{}
		frame = resp
	case txnReadResponse:
		items, resp.Results = resp.Results, []api.TxnResult{}
		frame = resp
	case []cachedItem:
		return frame, reflect.ValueOf(resp)
	}
	list = reflect.ValueOf(items)
	if list.Kind() == reflect.Slice && list.Type().Elem().Kind() != reflect.Uint8 &&
		(list.Len() > longList || list.Len() > 1 && listSize(items) > longListSize) {
		return frame, list
	}
	return v, reflect.Value{}
}

// listSize is like memory.Size, but much faster for instances whose JSON is cached.
func listSize(list any) (size int) {
	instances, ok := list.([]api.CheckServiceNode)
	if !ok {
		return memory.Size(list)
	}
	for _, instance := range instances {
		if instance.JSON == nil || instance.JSON.Load() == nil {
			return memory.Size(list)
		}
		size += len(*instance.JSON.Load())
	}
	return size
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
	case *api.CheckServiceNode:
		return instanceJSON(*v)
	case *cachedItem:
		return v.cache.Get(func() ([]byte, error) { return marshal(v.item) })
	}
	return json.Marshal(v)
}

// writeList sends the JSON text frame, and in place of its first empty list a long one, in chunks.
func (s *server) writeList(w http.ResponseWriter, r *http.Request, frame []byte, list reflect.Value, pretty bool) {
	before, after, _ := strings.Cut(string(frame), "[]")
	opening, closing, margin := before+"[", "]"+after, ""
	if pretty {
		outer := strings.Repeat(indent, strings.Count(before, "{"))
		closing, margin = "\n"+outer+closing, outer+indent
	}
	chunk := bytes.NewBufferString(opening)
	chunk.Grow(chunkSize + chunkSize/8) // the last item goes beyond chunkSize
	for next := 0; next < list.Len(); {
		var err error
		if next, err = s.fillChunk(chunk, list, next, margin, pretty); err != nil {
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
func (s *server) fillChunk(chunk *bytes.Buffer, list reflect.Value, i int, margin string, pretty bool) (int, error) {
	s.encodeSem <- struct{}{}
	defer func() { <-s.encodeSem }()
	compact := json.NewEncoder(chunk)
	mayBeCached := list.Type() == reflect.TypeFor[[]api.CheckServiceNode]() || list.Type() == reflect.TypeFor[[]cachedItem]()
	for ; i < list.Len() && chunk.Len() < chunkSize; i++ {
		if i > 0 {
			chunk.WriteByte(',')
		}
		if !pretty && !mayBeCached { // copies neither the item nor its JSON
			if err := compact.Encode(list.Index(i).Addr().Interface()); err != nil {
				return i, err
			}
			chunk.Truncate(chunk.Len() - len("\n"))
			continue
		}
		item, err := encodeJSON(list.Index(i).Addr().Interface(), pretty, margin)
		if err != nil {
			return i, err
		}
		if pretty {
			chunk.WriteString("\n" + margin)
		}
		chunk.Write(item)
	}
	return i, nil
}
