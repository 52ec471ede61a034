package queue

import (
	"io/fs"
	"net/http/httptest"
	"os"
	"testing"

	"tribune/impl/host"
)

// subFS is the file system below a directory.
type subFS struct {
	host.FS
	root string
}

func (s subFS) OpenFile(name string, flag int, perm fs.FileMode) (host.File, error) {
	return s.FS.OpenFile(s.root+name, flag, perm)
}

func (s subFS) MkdirAll(name string, perm fs.FileMode) error { return s.FS.MkdirAll(s.root+name, perm) }
func (s subFS) Stat(name string) (fs.FileInfo, error)        { return s.FS.Stat(s.root + name) }
func (s subFS) SyncDir(name string) error                    { return s.FS.SyncDir(s.root + name) }

func TestTornLineIsRemoved(t *testing.T) {
	disk := subFS{host.Real().FS(), t.TempDir()}
	if err := host.MakeDir(disk, dir, 0o755); err != nil {
		t.Fatal(err)
	}
	f, err := disk.OpenFile(file, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.Write([]byte("+first\n+tor")); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"first", "first second", "first second second"} {
		q := &Queue{}
		if err := q.open(disk); err != nil {
			t.Fatal(err)
		}
		var got string
		for i, j := range q.jobs {
			if i > 0 {
				got += " "
			}
			got += j.name
		}
		if got != want {
			t.Errorf("jobs after open() = %q, want %q", got, want)
		}
		q.add(httptest.NewRecorder(), httptest.NewRequest("POST", "/add?job=second", nil))
	}
}
