// Package values serves a key/value store over HTTP: PUT /KEY stores a value, GET /KEY reads it. The
// examples use it with different stores.
package values

import (
	"errors"
	"io"
	"net/http"
)

// Store keeps values. Get returns "" for a missing key.
type Store interface {
	Get(key string) (string, error)
	Put(key, value string) error
}

// ErrWrongNode reports that this node did not apply the request, which must be sent to another node.
var ErrWrongNode = errors.New("wrong node: send the request to another one")

// Serve serves a store on port 8080.
func Serve(s Store) error {
	http.HandleFunc("GET /{key}", func(w http.ResponseWriter, r *http.Request) {
		value, err := s.Get(r.PathValue("key"))
		respond(w, value, err)
	})
	http.HandleFunc("PUT /{key}", func(w http.ResponseWriter, r *http.Request) {
		value, err := io.ReadAll(r.Body)
		if err == nil {
			err = s.Put(r.PathValue("key"), string(value))
		}
		respond(w, "stored", err)
	})
	return http.ListenAndServe(":8080", nil)
}

func respond(w http.ResponseWriter, value string, err error) {
	switch {
	case errors.Is(err, ErrWrongNode):
		http.Error(w, err.Error(), http.StatusMisdirectedRequest)
	case err != nil:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	case value == "":
		http.Error(w, "no such key", http.StatusNotFound)
	default:
		_, _ = io.WriteString(w, value) // a write error means that the client is gone
	}
}
