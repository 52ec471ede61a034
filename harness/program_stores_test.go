package harness_test

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"maps"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

// The programs in this file are correct unless their field bug names a planted one.

// fileStore is an embedded store with a file for each key.
type fileStore struct {
	dir, bug string
	unsaved  map[string][]byte
}

var errNoKey = errors.New("no such key")

func (s *fileStore) get(key []byte) ([]byte, error) {
	if value, ok := s.unsaved[string(key)]; ok {
		return value, nil
	}
	value, err := os.ReadFile(filepath.Join(s.dir, string(key)))
	if errors.Is(err, os.ErrNotExist) {
		return nil, errNoKey
	}
	return value, err
}

func (s *fileStore) put(key, value []byte) error {
	switch s.bug {
	case "saves on close":
		s.unsaved[string(key)] = value
		return nil
	case "panics":
		panic("planted")
	}
	return s.save(string(key), value)
}

func (s *fileStore) save(key string, value []byte) error {
	f, err := os.Create(filepath.Join(s.dir, "new"))
	if err != nil {
		return err
	}
	_, err = f.Write(value)
	if err = errors.Join(err, f.Sync()); err == nil {
		err = os.Rename(f.Name(), filepath.Join(s.dir, key))
	}
	if err != nil {
		return errors.Join(err, f.Close())
	}
	if s.bug == "syncs only the file" {
		return errors.Join(f.Sync(), f.Close())
	}
	return errors.Join(f.Close(), s.syncDir())
}

func (s *fileStore) delete(key []byte) error {
	if s.bug == "does not delete" {
		return nil
	}
	if err := os.Remove(filepath.Join(s.dir, string(key))); errors.Is(err, os.ErrNotExist) {
		return errNoKey
	}
	return s.syncDir()
}

func (s *fileStore) syncDir() error {
	d, err := os.Open(s.dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

func (s *fileStore) close() (err error) {
	for key, value := range s.unsaved {
		err = errors.Join(err, s.save(key, value))
	}
	return err
}

// redisServer serves a map with the commands AUTH, GET, SET and DEL.
type redisServer struct {
	bug    string
	mu     sync.Mutex
	values map[string]string
}

func (s *redisServer) main() {
	s.values = map[string]string{}
	l, err := net.Listen("tcp", ":6379")
	for err == nil {
		var c net.Conn
		if c, err = l.Accept(); err == nil {
			go s.serve(c)
		}
	}
	log.Fatal(err)
}

func (s *redisServer) serve(c net.Conn) {
	defer c.Close()
	lines := bufio.NewScanner(c)
	cache, authenticated := map[string]string{}, false
	for lines.Scan() {
		var words []string
		for n := int(lines.Text()[1] - '0'); n > 0; n-- {
			lines.Scan() // skip the length
			if !lines.Scan() {
				return
			}
			words = append(words, lines.Text())
		}
		reply, key := "+OK", words[1]
		s.mu.Lock()
		switch value, found := s.values[key]; {
		case words[0] == "AUTH":
			authenticated = key == "secret"
		case !authenticated:
			reply = "-NOAUTH authentication required"
		case words[0] == "SET":
			s.values[key] = words[2]
		case words[0] == "DEL":
			delete(s.values, key)
			reply = ":1"
		case s.bug == "keeps its lock" && found:
			return
		case s.bug == "caches" && cache[key] != "":
			reply, cache[key] = cache[key], ""
		case found:
			reply = fmt.Sprintf("$%d\r\n%s", len(value), value)
			cache[key] = reply
		default:
			reply = "$-1"
		}
		s.mu.Unlock()
		fmt.Fprint(c, reply+"\r\n")
	}
}

// replica is one of two nodes that keep values in memory, and exchange them every second. The later write wins.
// Node b exits if it cannot reach a at its start, and a needs a second to start.
type replica struct {
	name, bug string
	mu        sync.Mutex
	entries   map[string]entry
}

type entry struct {
	Value string
	At    time.Time
}

func (r *replica) main() {
	r.entries = map[string]entry{}
	peer := "http://b:80/"
	if r.name == "a" {
		time.Sleep(time.Second)
	} else {
		peer = "http://a:80/"
		if err := r.push(peer); err != nil {
			log.Fatal(err)
		}
	}
	go func() {
		for range time.Tick(time.Second) {
			_ = r.push(peer) // the next one may succeed
		}
	}()
	log.Fatal(http.ListenAndServe(":80", r))
}

func (r *replica) push(peer string) error {
	r.mu.Lock()
	if r.bug == "expires" {
		maps.DeleteFunc(r.entries, func(_ string, e entry) bool { return time.Since(e.At) > time.Second })
	}
	body, _ := json.Marshal(r.entries) // strings and times can be marshalled
	r.mu.Unlock()
	response, err := (&http.Client{Timeout: time.Second}).Post(peer, "", strings.NewReader(string(body)))
	if err != nil {
		return err
	}
	return response.Body.Close()
}

func (r *replica) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	key := request.URL.Path[1:]
	body, err := io.ReadAll(request.Body)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	switch request.Method {
	case http.MethodGet:
		fmt.Fprint(w, r.entries[key].Value)
	case http.MethodPut:
		if r.bug == "panics" && len(r.entries) == 3 {
			panic("planted")
		}
		r.entries[key] = entry{string(body), time.Now()}
	default:
		var theirs map[string]entry
		_ = json.Unmarshal(body, &theirs) // an error leaves it empty
		for _, key := range slices.Sorted(maps.Keys(theirs)) {
			e := theirs[key]
			if r.bug == "mixes up keys" {
				key = "x"
			}
			if ours, known := r.entries[key]; !known || e.At.After(ours.At) && r.bug != "keeps its own" {
				r.entries[key] = e
			}
		}
	}
}
