package cli_test

import (
	"bytes"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"tribune/impl/backup/archive"
	"tribune/impl/backup/snapshot"
	"tribune/impl/fsm"
)

func TestSnapshotSaveToPipe(t *testing.T) {
	var saved bytes.Buffer
	backup := snapshot.Snapshot{Meta: archive.Meta{Version: 1, Index: 7}, State: &fsm.State{}}
	if err := backup.Write(&saved); err != nil {
		t.Fatal(err)
	}
	whole := saved.String()
	for _, c := range []struct {
		sent, want string
		status     int
		stderr     string
	}{
		{whole, whole, 0, "Saved and verified snapshot to index 7"},
		{whole[:len(whole)/2], "", 1, "verify the archive"},
	} {
		pipe := filepath.Join(t.TempDir(), "pipe")
		if err := syscall.Mkfifo(pipe, 0o600); err != nil {
			t.Fatal(err)
		}
		// The archive fits into the pipe's buffer, so the command does not wait for this reader.
		reader, err := os.OpenFile(pipe, os.O_RDONLY|syscall.O_NONBLOCK, 0)
		if err != nil {
			t.Fatal(err)
		}
		defer reader.Close()
		cliCase{line: "snapshot save " + pipe, responses: []string{"200 " + c.sent}, requests: []string{"GET /v1/snapshot"},
			status: c.status, stderr: c.stderr}.check(t)
		var got bytes.Buffer
		if _, err := got.ReadFrom(reader); err != nil || got.String() != c.want {
			t.Errorf("snapshot save with status %d wrote %d bytes to the pipe, %v; want %d", c.status, got.Len(), err, len(c.want))
		}
	}
}
