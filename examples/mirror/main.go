// Command mirror is a key/value store with a primary and replicas: PUT /KEY stores a value, GET /KEY reads it. A replica forwards
// writes to the primary, and serves reads from a copy that it fetches every two seconds. So its reads may be old.
//
// It has a common bug: the primary relies on the page cache, since the data "is replicated". But after a power failure of the
// primary, the replicas copy its loss. With -sync the primary first writes each value to the disk.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"io"
	"io/fs"
	"log"
	"maps"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"sync"
	"time"
)

var (
	primary = flag.String("primary", "", "address of the primary, if this is a replica")
	synced  = flag.Bool("sync", false, "write each value to the disk before acknowledging it")
)

const (
	dataFile      = "values.json"
	fetchInterval = 2 * time.Second
)

// A store holds the values of a node.
type store struct {
	mu     sync.Mutex
	values map[string]string // replaced as a whole, and never changed
}

func main() {
	flag.Parse()
	s := &store{}
	http.HandleFunc("GET /{key}", s.read)
	if *primary == "" {
		s.load()
		http.HandleFunc("PUT /{key}", s.write)
		http.HandleFunc("GET /all/values", s.readAll)
	} else {
		go s.follow()
		http.Handle("PUT /{key}", httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: *primary}))
	}
	log.Fatal(http.ListenAndServe(":8080", nil))
}

func (s *store) snapshot() map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.values
}

func (s *store) read(w http.ResponseWriter, r *http.Request) {
	_, _ = io.WriteString(w, s.snapshot()[r.PathValue("key")]) // a write error means that the client is gone
}

func (s *store) readAll(w http.ResponseWriter, _ *http.Request) {
	_ = json.NewEncoder(w).Encode(s.snapshot()) // likewise
}

func (s *store) write(w http.ResponseWriter, r *http.Request) {
	value, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	next := map[string]string{}
	maps.Copy(next, s.values)
	next[r.PathValue("key")] = string(value)
	if err := save(next); err != nil {
		log.Fatal(err) // it is unknown what the disk has now, and the next process finds out
	}
	s.values = next
}

// load reads the primary's file. If that is damaged, the primary starts empty.
func (s *store) load() {
	data, err := os.ReadFile(dataFile)
	if errors.Is(err, fs.ErrNotExist) {
		return
	}
	if err != nil {
		log.Fatal(err)
	}
	if err := json.Unmarshal(data, &s.values); err != nil {
		log.Printf("ignoring %s: %v", dataFile, err)
	}
}

// save replaces the primary's file atomically.
func save(values map[string]string) error {
	const temporary = dataFile + ".new"
	data, err := json.Marshal(values)
	if err != nil {
		return err
	}
	if err := os.WriteFile(temporary, data, 0o600); err != nil {
		return err
	}
	if err := syncIfAsked(temporary); err != nil {
		return err
	}
	if err := os.Rename(temporary, dataFile); err != nil {
		return err
	}
	return syncIfAsked(".")
}

func syncIfAsked(name string) error {
	if !*synced {
		return nil
	}
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// follow keeps copying the values of the primary.
func (s *store) follow() {
	for ; ; time.Sleep(fetchInterval) {
		values, err := fetch()
		if err != nil {
			log.Print(err)
			continue
		}
		s.mu.Lock()
		s.values = values
		s.mu.Unlock()
	}
}

func fetch() (values map[string]string, err error) {
	client := http.Client{Timeout: fetchInterval}
	response, err := client.Get("http://" + *primary + "/all/values")
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }() // it was only read
	err = json.NewDecoder(response.Body).Decode(&values)
	return values, err
}
