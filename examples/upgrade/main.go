// Command upgrade is a key/value store with two nodes, a and b. Each key has one owner, to which the other node
// forwards requests. This is its second release; the first is in testdata/v1.
//
// It has a bug that no test of a single release shows: it has renamed a field of forwarded writes. A node of the other
// release ignores that field, stores an empty value and acknowledges the write. With COMPATIBLE=1 it uses both names.
package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"hash/crc32"
	"io"
	"log"
	"net/http"
	"net/url"
	"os"
	"sync"
)

// write is a forwarded write.
type write struct {
	Data  string
	Value string `json:",omitempty"` // the name of Data in the first release
}

var compatible = os.Getenv("COMPATIBLE") != ""

func encode(value string) ([]byte, error) {
	w := write{Data: value}
	if compatible {
		w.Value = value
	}
	return json.Marshal(w)
}

func decode(r io.Reader) (value string, err error) {
	var w write
	err = json.NewDecoder(r).Decode(&w)
	if compatible {
		w.Data = cmp.Or(w.Data, w.Value)
	}
	return w.Data, err
}

func main() {
	if err := syncPath("."); err != nil { // the previous process may have been killed before it synced
		log.Fatal(err)
	}
	http.HandleFunc("/{key}", forward)
	http.HandleFunc("/owner/{key}", serve)
	log.Fatal(http.ListenAndServe(":8080", nil))
}

// forward sends a client's request to the owner of its key.
func forward(w http.ResponseWriter, r *http.Request) {
	key := url.PathEscape(r.PathValue("key"))
	owner := []string{"a", "b"}[crc32.ChecksumIEEE([]byte(key))%2]
	value, readErr := io.ReadAll(r.Body)
	body, encodeErr := encode(string(value))
	request, err := http.NewRequestWithContext(r.Context(), r.Method, "http://"+owner+":8080/owner/"+key,
		bytes.NewReader(body))
	if err := errors.Join(readErr, encodeErr, err); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	defer func() { _ = response.Body.Close() }() // only read
	w.WriteHeader(response.StatusCode)
	if _, err := io.Copy(w, response.Body); err != nil {
		panic(http.ErrAbortHandler) // a truncated value must not look complete
	}
}

var mu sync.Mutex // hides a write until it is durable

// serve reads or writes a key of this node. It stops the process after a disk error.
func serve(w http.ResponseWriter, r *http.Request) {
	file := "key-" + url.PathEscape(r.PathValue("key"))
	value, err := decode(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	mu.Lock()
	defer mu.Unlock()
	if r.Method == http.MethodPut {
		err = store(file, value)
	} else {
		err = load(w, file)
	}
	if err != nil {
		log.Fatal(err)
	}
}

// load responds with the content of a file, or with nothing if there is no such file.
func load(w io.Writer, file string) error {
	b, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	_, _ = w.Write(b) // a write error means that the client is gone
	return nil
}

// store replaces a file atomically and durably.
func store(file, value string) error {
	if err := errors.Join(os.WriteFile("new", []byte(value), 0o644), syncPath("new")); err != nil {
		return err
	}
	return errors.Join(os.Rename("new", file), syncPath("."))
}

func syncPath(name string) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
