package cli

import (
	"flag"
	"fmt"
	"io"
	"os"

	"tribune/impl/backup/snapshot"
	"tribune/internal/text"
)

const (
	aboutCompare = "Compares keys, sessions, prepared queries, the catalog and ACLs. The exit\n" +
		"status is 2 if an item is missing or different. An item is volatile instead if\n" +
		"it is an expired token, depends on a session's TTL, or is a registration that\n" +
		"an agent updates in the cluster."
	allUsage = "list all items that differ, not only the first ten of each list"
)

func snapshotCompareCommand() command {
	return command{
		usage:    "[options] FILE",
		synopsis: "Checks that the cluster holds everything in a snapshot",
		about:    aboutCompare,
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			all := f.Bool("all", false, allUsage)
			return c.withSnapshotFile(func(file *os.File) error {
				source, err := c.readSnapshot(snapshot.Read, snapshot.File(file))
				if err != nil {
					return c.failf("Error reading snapshot: %v", err)
				}
				target, err := c.clusterState()
				if err != nil {
					return err
				}
				return c.compare(source, target, *all)
			})
		},
	}
}

// clusterState returns the state of the cluster selected by the flags and the environment.
func (c *call) clusterState() (*snapshot.Snapshot, error) {
	client, err := c.client()
	if err != nil {
		return nil, err
	}
	s, err := c.download(client)
	if err != nil {
		return nil, fmt.Errorf("reading the state of the cluster at %s: %w", c.config().Address, err)
	}
	return s, nil
}

func (c *call) compare(source, target *snapshot.Snapshot, all bool) error {
	want, err := snapshot.NewInventory(source.State)
	if err != nil {
		return err
	}
	got, err := snapshot.NewInventory(target.State)
	if err != nil {
		return err
	}
	differences := want.Compare(got)
	mismatches, volatile := 0, 0
	w := newTable(c.Stdout, 2)
	fmt.Fprintln(w, "Kind\tIn source\tMissing\tDifferent\tVolatile\tAdded")
	for _, d := range differences {
		fmt.Fprintf(w, "%s\t%d\t%d\t%d\t%d\t%d\n", d.Kind, d.Total, len(d.Missing), len(d.Different), len(d.Volatile), len(d.Added))
		mismatches += len(d.Missing) + len(d.Different)
		volatile += len(d.Volatile)
	}
	if err := w.Flush(); err != nil {
		return err
	}
	fmt.Fprintln(c.Stdout)
	for _, d := range differences {
		printNames(c.Stdout, "Missing "+d.Kind, d.Missing, all)
		printNames(c.Stdout, "Different "+d.Kind, d.Different, all)
		printNames(c.Stdout, "Volatile "+d.Kind, d.Volatile, all)
		printNames(c.Stdout, "Added "+d.Kind, d.Added, all)
	}
	printOmissions(c.Stdout, source)
	if mismatches > 0 {
		fmt.Fprintf(c.Stdout, "Missing or different in the cluster: %s.\n", text.Count(mismatches, "item"))
		return status(2)
	}
	scope := "everything"
	if len(source.Omitted) > 0 {
		scope = "everything else"
	}
	if volatile > 0 {
		scope += ", apart from " + text.Count(volatile, "volatile item")
	}
	_, err = fmt.Fprintf(c.Stdout, "The cluster holds %s: 0 missing, 0 different.\n", scope)
	return err
}

func printNames(out io.Writer, title string, names []string, all bool) {
	if len(names) > 0 {
		fmt.Fprintf(out, "%s:\n", title)
	}
	for i, name := range names {
		if i == 10 && !all {
			fmt.Fprintf(out, "  and %d more (see -all)\n", len(names)-i)
			return
		}
		fmt.Fprintf(out, "  %s\n", printable(name))
	}
}
