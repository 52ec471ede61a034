package cli

import (
	"bytes"
	"fmt"
	"io"

	"tribune/impl/backup/archive"
	"tribune/impl/backup/snapshot"
	"tribune/impl/cli/outfile"
)

// An output is a file that the user has named for a command's result.
type output struct {
	outfile.Target
	inherited []io.Writer // the command's standard output and standard error
}

func (c *call) resolveOutput(name string) (output, error) {
	target, err := outfile.Resolve(name)
	return output{target, []io.Writer{forChild(c.Stdout), forChild(c.Stderr)}}, err
}

func (o output) openStream() (io.WriteCloser, error) { return o.OpenStream(o.inherited...) }

// divertMessages keeps what the command prints out of a stream that gets its result, until restore is called. An error
// must be printed after that, so that it is never lost.
func (c *call) divertMessages(o output) (restore func()) {
	original := c.Env
	switch {
	case !o.IsStream:
	case !o.Is(c.Stderr):
		c.Stdout = c.Stderr
	case !o.Is(c.Stdout):
		c.Stderr = c.Stdout
	default:
		c.Stdout = io.Discard
		c.Stderr = io.Discard
	}
	return func() { c.Env = original }
}

// saveArchive stores the snapshot that write produces. For a stream it keeps the archive in memory, so that the reader
// gets only a verified one, and may take any time.
func (o output) saveArchive(write func(io.Writer) error) error {
	if !o.IsStream {
		return snapshot.SaveFile(o.Path, write, snapshot.Verify)
	}
	stream, err := o.openStream() // first, so that the reader also gets its end of file after an error
	if err != nil {
		return err
	}
	defer stream.Close()
	var content bytes.Buffer
	if err := write(&content); err != nil {
		return err
	}
	if err := snapshot.Verify(archive.Stream(bytes.NewReader(content.Bytes()))); err != nil {
		return fmt.Errorf("verify the archive: %w", err)
	}
	if _, err := content.WriteTo(stream); err != nil {
		return err
	}
	return stream.Close()
}
