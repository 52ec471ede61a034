package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"tribune/harness/lab"
	"tribune/impl/base/logging"
	"tribune/impl/config"
	"tribune/impl/host"
	"tribune/sim/simdisk"
)

// logContents returns the contents of the files in a directory, sorted by name and separated by "|".
func logContents(t *testing.T, disk host.FS, dir string) string {
	t.Helper()
	entries, err := disk.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var texts []string
	for _, e := range entries { // rotated files sort before the current one
		b, err := host.ReadFile(disk, dir+"/"+e.Name())
		if err != nil {
			t.Fatal(err)
		}
		texts = append(texts, string(b))
	}
	return strings.Join(texts, "|")
}

func TestLogRotation(t *testing.T) {
	for _, c := range []struct {
		settings config.LogFile
		want     string
	}{
		{config.LogFile{}, "0123456"},
		{config.LogFile{Bytes: 3}, "012|345|6"},
		{config.LogFile{Age: 2 * time.Hour}, "01|23|45|6"},
		{config.LogFile{Bytes: 1, Others: 2}, "4|5|6"},
		{config.LogFile{Bytes: 1, Others: -1}, "6"},
	} {
		t.Run(fmt.Sprint(c.settings), func(t *testing.T) {
			lab.Test(t, func(t *testing.T, _ *lab.Lab) {
				disk := host.Real().FS()
				c.settings.Name = "/log/agent.log"
				var console bytes.Buffer
				l, err := openLogFile(c.settings, "tribune.log", &console)
				if err != nil {
					t.Fatal(err)
				}
				for i := range 7 {
					if _, err := fmt.Fprint(l, i); err != nil {
						t.Error(err)
					}
					time.Sleep(time.Hour)
				}
				if err := l.Close(); err != nil {
					t.Error(err)
				}
				if got := logContents(t, disk, "/log"); got != c.want || console.String() != "0123456" {
					t.Errorf("log files = %s, console = %s; want %s and 0123456", got, console.String(), c.want)
				}
			})
		})
	}
}

// TestLogRotatesAcrossRestarts opens the log once an hour, for one entry.
func TestLogRotatesAcrossRestarts(t *testing.T) {
	for name, write := range map[string]func(io.Writer){
		"text": func(w io.Writer) { slog.New(logging.Handler(w, logging.Trace)).Info("entry") },
		"JSON": func(w io.Writer) { slog.New(logging.JSON(w, logging.Trace)).Info("entry") },
	} {
		t.Run(name, func(t *testing.T) {
			lab.Test(t, func(t *testing.T, _ *lab.Lab) {
				for i, step := range []struct{ keep, wantFiles int }{{0, 1}, {0, 1}, {0, 2}, {0, 2}, {0, 3}, {1, 2}} {
					l, err := openLogFile(config.LogFile{Name: "/log/a.log", Age: 90 * time.Minute, Others: step.keep}, "", io.Discard)
					if err != nil {
						t.Fatal(err)
					}
					if files, err := os.ReadDir("/log"); len(files) != step.wantFiles {
						t.Errorf("files after start %d = %v, %v; want %d", i+1, files, err, step.wantFiles)
					}
					write(l)
					if err := l.Close(); err != nil {
						t.Error(err)
					}
					time.Sleep(time.Hour)
				}
			})
		})
	}
}

func TestExistingLogFiles(t *testing.T) {
	lab.Test(t, existingLogFiles)
}

func existingLogFiles(t *testing.T, l *lab.Lab) {
	m := l.Machine("m", "10.0.0.1")
	m.Enter()
	disk := host.Real().FS()
	if err := disk.MkdirAll("/log", 0o755); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{"/log/tribune.log": "before ", "/log/tribune-notes.log": "mine",
		"/log/tribune-2.log": "other", "/log/tribune-20260101120000.log": "dated"} {
		if err := host.ReplaceFile(disk, name, []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	var console bytes.Buffer
	file, err := openLogFile(config.LogFile{Name: "/log/", Bytes: 12, Others: -1}, "tribune.log", &console)
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"after", "new"} {
		if _, err := file.Write([]byte(text)); err != nil {
			t.Error(err)
		}
	}
	heal := m.Disk().Fail(simdisk.FailRule{Op: "write", Err: syscall.ENOSPC})
	if _, err := file.Write([]byte(" console")); err == nil {
		t.Error("Write() on a full disk succeeded, want an error")
	}
	heal()
	if err := file.Close(); err != nil {
		t.Error(err)
	}
	if got := logContents(t, disk, "/log"); !strings.HasPrefix(got, "other|dated|mine|new") ||
		console.String() != "afternew console" {
		t.Errorf("log files = %q, console = %q; want prefix \"other|dated|mine|new\" and \"afternew console\"",
			got, console.String())
	}
}

// brokenPipe is a pipe whose read end is closed.
type brokenPipe struct{}

func (brokenPipe) Write([]byte) (int, error) { return 0, syscall.EPIPE }

func TestLogFileIsWrittenIfConsoleFails(t *testing.T) {
	dir, disk := filepath.ToSlash(t.TempDir()), host.Real().FS()
	l, err := openLogFile(config.LogFile{Name: dir + "/agent.log"}, "", brokenPipe{})
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"one ", "two"} {
		if _, err := fmt.Fprint(l, text); !errors.Is(err, syscall.EPIPE) {
			t.Errorf("Write() = %v, want EPIPE", err)
		}
	}
	if err := l.Close(); err != nil {
		t.Error(err)
	}
	if got := logContents(t, disk, dir); got != "one two" {
		t.Errorf("log file = %q, want \"one two\"", got)
	}
}
