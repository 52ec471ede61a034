// Command notes keeps notes: PUT /NAME stores one, GET /NAME reads it. It is an ordinary service,
// without any code for the harness that tests it in main_test.go.
//
// It has a common bug: it acknowledges a note that is only in the page cache, so a power failure
// can lose the note. With -sync it first writes the note to the disk.
package main

import (
	"errors"
	"flag"
	"io"
	"io/fs"
	"log"
	"net/http"
	"os"
	"path/filepath"
)

var (
	listen = flag.String("listen", ":8080", "address to serve on")
	dir    = flag.String("folder", ".", "directory of the notes")
	synced = flag.Bool("sync", false, "write each note to the disk before acknowledging or serving it")
)

func main() {
	flag.Parse()
	http.HandleFunc("GET /{name}", validateName(read))
	http.HandleFunc("PUT /{name}", validateName(write))
	log.Fatal(http.ListenAndServe(*listen, nil))
}

func read(w http.ResponseWriter, r *http.Request) {
	note, err := os.ReadFile(filepath.Join(*dir, r.PathValue("name")))
	if err == nil && *synced {
		err = syncDir() // the note's writer may not have done so yet, and a note that was read must not be lost
	}
	switch {
	case errors.Is(err, fs.ErrNotExist):
		http.Error(w, "no such note", http.StatusNotFound)
	case err != nil:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	default:
		_, _ = w.Write(note) // a write error means that the client is gone
	}
}

func write(w http.ResponseWriter, r *http.Request) {
	note, err := io.ReadAll(r.Body)
	if err == nil {
		err = store(filepath.Join(*dir, r.PathValue("name")), note)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

// store replaces a note atomically, by renaming a temporary file.
func store(name string, note []byte) error {
	f, err := os.CreateTemp(*dir, ".new-*")
	if err != nil {
		return err
	}
	_, err = f.Write(note)
	if *synced {
		err = errors.Join(err, f.Sync())
	}
	if err := errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	if err := os.Rename(f.Name(), name); err != nil {
		return err
	}
	if *synced {
		return syncDir()
	}
	return nil
}

// syncDir makes the directory's entries durable.
func syncDir() error {
	d, err := os.Open(*dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

// validateName rejects names that lead out of the directory. A name can contain escaped slashes, as in /..%2Fx.
func validateName(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if !filepath.IsLocal(r.PathValue("name")) {
			http.Error(w, "invalid name", http.StatusBadRequest)
			return
		}
		next(w, r)
	}
}
