package bundle

import (
	"archive/tar"
	"cmp"
	"compress/gzip"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// Suffix is the file name extension of the archives that Pack writes.
const Suffix = ".tar.gz"

// Pack writes the files below dir to the new archive dir+Suffix, and then removes dir.
func Pack(dir string) error {
	f, err := os.OpenFile(dir+Suffix, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	zw := gzip.NewWriter(f)
	tw := tar.NewWriter(zw)
	parent := os.DirFS(filepath.Dir(dir))
	err = fs.WalkDir(parent, filepath.Base(dir), func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		return packFile(tw, parent, name)
	})
	if err := cmp.Or(err, tw.Close(), zw.Close(), f.Close()); err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	return os.RemoveAll(dir)
}

func packFile(tw *tar.Writer, dir fs.FS, name string) error {
	f, err := dir.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if err := tw.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: info.Size(), ModTime: info.ModTime()}); err != nil {
		return err
	}
	_, err = io.Copy(tw, f)
	return err
}
