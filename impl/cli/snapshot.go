package cli

import (
	"bytes"
	"cmp"
	"flag"
	"fmt"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	capi "github.com/hashicorp/consul/api"

	"tribune/impl/api"
	"tribune/impl/backup/archive"
	"tribune/impl/backup/snapshot"
	"tribune/impl/httpapi"
)

// backupCommands returns the commands "snapshot", "recover" and "migrate", with their subcommands.
func backupCommands() map[string]command {
	return map[string]command{
		"snapshot": {usage: "<subcommand> [options] [args]", synopsis: "Saves, restores and inspects snapshots of the state",
			about: "A snapshot holds the keys, sessions, prepared queries, catalog and ACLs of one\ndatacenter at one " +
				"moment, in Consul's format."},
		"snapshot save":    snapshotSaveCommand(),
		"snapshot restore": snapshotRestoreCommand(),
		"snapshot inspect": snapshotInspectCommand(),
		"snapshot decode":  snapshotDecodeCommand(),
		"snapshot compare": snapshotCompareCommand(),

		"recover": recoverCommand(),

		"migrate": {usage: "<subcommand> [options] SOURCE", synopsis: "Moves the data of a Consul cluster to Tribune",
			about: "Run check, load and compare in this order; docs/agent/runbook.md has all steps.\n\n" + aboutSource},
		"migrate check":   migrateCheckCommand(),
		"migrate load":    migrateLoadCommand(),
		"migrate compare": migrateCompareCommand(),
	}
}

// failf prints an error without the prefix "Error! ", as some of Consul's commands do, and returns
// exit status 1.
func (c *call) failf(format string, args ...any) error {
	fmt.Fprintln(c.Stderr, escapeControls(fmt.Sprintf(format, args...)))
	return status(1)
}

// withFileName adapts a command whose only argument is the name of a file.
func (c *call) withFileName(run func(name string) error) func([]string) error {
	return func(args []string) error {
		switch len(args) {
		case 0:
			return c.failf("Missing FILE argument")
		case 1:
			return run(args[0])
		}
		return c.failf("Too many arguments (expected 1, got %d)", len(args))
	}
}

// withSnapshotFile is like withFileName, but opens the file.
func (c *call) withSnapshotFile(run func(*os.File) error) func([]string) error {
	return c.withFileName(func(name string) error {
		f, err := os.Open(name)
		if err != nil {
			return c.failf("Error opening snapshot file: %v", err)
		}
		defer f.Close()
		return run(f)
	})
}

func snapshotSaveCommand() command {
	return command{
		usage:    "[options] FILE",
		synopsis: "Saves a snapshot of the state",
		about: "Saves the leader's state to FILE and verifies it. With -stale any server\n" +
			"responds, even without a leader. The file holds secrets, such as ACL tokens.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			fields := f.String("append-filename", "",
				"comma-separated `FIELDS` to add to the file's name, always in this order: version, dc, node, status")
			return c.withFileName(func(name string) error { return c.saveSnapshot(name, *fields) })
		},
	}
}

func (c *call) saveSnapshot(name, fields string) error {
	client, err := c.client()
	if err != nil {
		return err
	}
	out, err := c.resolveOutput(name)
	if fields != "" && !out.IsStream {
		if name, err = c.appendToName(client, name, strings.Split(fields, ",")); err != nil {
			return err
		}
		out, err = c.resolveOutput(name)
	}
	if err == nil {
		err = c.downloadTo(client, out)
	}
	if err != nil {
		return c.failf("Error saving snapshot: %v", err)
	}
	return nil
}

// downloadTo saves a snapshot of a cluster's state, and prints its index.
func (c *call) downloadTo(client *capi.Client, out output) error {
	defer c.divertMessages(out)()
	var index uint64
	p := c.startProgress("Saving the snapshot", 0)
	err := out.saveArchive(func(file io.Writer) error {
		body, meta, err := client.Snapshot().Save(c.query().WithContext(c.signalContext()))
		if err != nil {
			return err
		}
		defer body.Close()
		index = meta.LastIndex
		_, err = io.Copy(io.MultiWriter(file, p), body)
		return err
	})
	p.stop()
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(c.Stdout, "Saved and verified snapshot to index %d\n", index)
	return err
}

// appendToName inserts the values of the -append-filename fields before the extension of a file name.
func (c *call) appendToName(client *capi.Client, name string, fields []string) (string, error) {
	var self api.AgentSelf
	if _, err := client.Raw().Query("/v1/agent/self", &self, nil); err != nil {
		return "", fmt.Errorf("querying the agent: %w", err)
	}
	values := map[string]string{
		"version": self.Config.Version,
		"dc":      cmp.Or(c.config().Datacenter, self.Config.Datacenter),
		"node":    self.Config.NodeName,
		"status":  "follower",
	}
	if self.Stats["consul"]["leader"] == "true" {
		values["status"] = "leader"
	}
	ext := filepath.Ext(name)
	name = strings.TrimSuffix(name, ext)
	wanted := map[string]bool{}
	for _, field := range fields {
		field = strings.TrimSpace(field)
		wanted[field] = true
		if _, known := values[field]; !known && field != "" { // no reason to go without a backup
			fmt.Fprintf(c.Stderr, "Warning: -append-filename: %q is not one of version, dc, node, status\n", field)
		}
	}
	for _, field := range []string{"version", "dc", "node", "status"} {
		if wanted[field] {
			name += "-" + url.PathEscape(values[field])
		}
	}
	return name + ext, nil
}

const graceUsage = "`DURATION` of the grace period for the snapshot's nodes to join and its sessions to be renewed"

func snapshotRestoreCommand() command {
	return command{
		usage:    "[options] FILE",
		synopsis: "Restores a snapshot of the state",
		about: "Replaces the entire state of the datacenter with a Tribune or Consul snapshot.\nA damaged file is " +
			"refused and changes nothing.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			grace := f.Duration("grace", 0, graceUsage)
			return c.withSnapshotFile(func(file *os.File) error {
				if err := c.restoreFile(file, *grace); err != nil {
					return c.failf("Error restoring snapshot: %v", err)
				}
				_, err := fmt.Fprintln(c.Stdout, "Restored snapshot")
				return err
			})
		},
	}
}

func (c *call) restoreFile(file *os.File, grace time.Duration) error {
	// The upload needs a copy, since a pipe cannot be rewound. It is made while the archive is verified, so that
	// another kind of file is refused at its first bytes.
	var content bytes.Buffer
	s, err := c.readSnapshot(snapshot.Read, archive.Stream(io.TeeReader(file, &content)))
	if err != nil {
		return err
	}
	printOmissions(c.Stderr, s)
	return c.upload(content.Bytes(), grace)
}

// upload sends a snapshot archive to the cluster, which restores it.
func (c *call) upload(content []byte, grace time.Duration) error {
	client, err := c.client()
	if err != nil {
		return err
	}
	client.AddHeader(httpapi.RestoreGraceHeader, grace.String())
	p := c.startProgress("Restoring the snapshot", int64(len(content)))
	defer p.stop()
	return client.Snapshot().Restore(nil, io.TeeReader(bytes.NewReader(content), p))
}

// download returns a snapshot of a cluster's state.
func (c *call) download(client *capi.Client) (*snapshot.Snapshot, error) {
	p := c.startProgress("Reading the cluster's state", 0)
	defer p.stop()
	body, _, err := client.Snapshot().Save(c.query())
	if err != nil {
		return nil, err
	}
	defer body.Close()
	return snapshot.Read(archive.Stream(io.TeeReader(body, p)))
}

// readSnapshot calls read and shows progress.
func (c *call) readSnapshot(
	read func(archive.Source) (*snapshot.Snapshot, error), source archive.Source,
) (*snapshot.Snapshot, error) {
	defer c.startProgress("Reading the snapshot", 0).stop()
	return read(source)
}

func printOmissions(out io.Writer, s *snapshot.Snapshot) {
	if lines := s.Omissions(); len(lines) > 0 {
		fmt.Fprintf(out, "Omitted by Tribune:\n  %s\n", strings.Join(lines, "\n  "))
	}
}
