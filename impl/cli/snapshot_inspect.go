package cli

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"

	"tribune/impl/backup/snapshot"
)

// inspection is the output of "snapshot inspect", with the field names of Consul's JSON.
type inspection struct {
	Meta struct {
		ID          string
		Size        int64
		Index, Term uint64
		Version     int
	}
	Stats, StatsKV         []snapshot.Usage
	TotalSize, TotalSizeKV int

	// Tribune's additions, set with -verify.
	Items   map[string]int `json:",omitempty"`
	Omitted map[string]int `json:",omitempty"`
	Digest  string         `json:",omitempty"`
}

type inspectOptions struct {
	format, prefix  string
	depth           int
	details, verify bool
}

func snapshotInspectCommand() command {
	return command{
		usage:    "[options] FILE",
		synopsis: "Displays information about a snapshot file",
		about: "Shows the size of a snapshot by record type. FILE is an archive, a file in a\n" +
			"server's raft/snapshots, or a state.bin beside its meta.json. Its checksums, if\n" +
			"any, are verified.",
		local: true,
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			var o inspectOptions
			f.StringVar(&o.format, "format", "pretty", "output `FORMAT`: pretty or json")
			f.BoolVar(&o.details, "kvdetails", false, "show the size of KV data by key prefix")
			f.IntVar(&o.depth, "kvdepth", 2, "`NUMBER` of path segments in the prefixes of -kvdetails")
			f.StringVar(&o.prefix, "kvfilter", "", "limit -kvdetails to the keys with this `PREFIX`")
			f.BoolVar(&o.verify, "verify", false, "load the snapshot as a server would, and print its counts and digest")
			return c.withSnapshotFile(func(file *os.File) error {
				switch {
				case o.format != "pretty" && o.format != "json":
					return c.failf("Error outputting enhanced snapshot data: Unknown format: %s", o.format)
				case o.depth < 1:
					return errors.New("-kvdepth must be at least 1")
				case !o.details && o.prefix == "":
					o.depth = 0
				}
				if err := c.inspectSnapshot(file, o); err != nil {
					return c.failf("Error reading snapshot: %v", err)
				}
				return nil
			})
		},
	}
}

func (c *call) inspectSnapshot(file *os.File, o inspectOptions) error {
	p := c.startProgress("Reading the snapshot", 0)
	stats, err := snapshot.Inspect(snapshot.File(file), o.prefix, o.depth)
	p.stop()
	if err != nil {
		return err
	}
	report := inspection{
		Stats: stats.ByType, TotalSize: totalSize(stats.ByType),
		StatsKV: stats.ByPrefix, TotalSizeKV: totalSize(stats.ByPrefix),
	}
	m := stats.Meta
	report.Meta.ID, report.Meta.Size, report.Meta.Index, report.Meta.Term, report.Meta.Version =
		m.ID, m.Size, m.Index, m.Term, int(m.Version)
	var verifyOutput bytes.Buffer
	if o.verify {
		if _, err := file.Seek(0, io.SeekStart); err != nil {
			return err
		}
		s, err := c.readSnapshot(snapshot.Load, snapshot.File(file))
		if err != nil {
			return err
		}
		items, err := snapshot.NewInventory(s.State)
		if err != nil {
			return err
		}
		report.Items, report.Omitted, report.Digest = maps.Collect(items.Counts()), s.Omitted, items.Digest()
		fmt.Fprintf(&verifyOutput, "\nLoaded and verified, with digest %s:\n", report.Digest)
		printCounts(&verifyOutput, items)
		printOmissions(&verifyOutput, s)
	}
	if o.format == "json" {
		encoder := json.NewEncoder(c.Stdout)
		encoder.SetIndent("", "   ")
		return encoder.Encode(report)
	}
	w := newTable(c.Stdout, 6)
	fmt.Fprintf(w, " ID\t%s\n Size\t%d\n Index\t%d\n Term\t%d\n Version\t%d\n", printable(m.ID), m.Size, m.Index, m.Term, m.Version)
	printSizes(w, "Type", report.Stats)
	if o.depth > 0 {
		printSizes(w, "Key Name", report.StatsKV)
	}
	fmt.Fprint(w, &verifyOutput)
	return w.Flush()
}

func totalSize(list []snapshot.Usage) (total int) {
	for _, u := range list {
		total += u.Sum
	}
	return total
}

func printSizes(w io.Writer, title string, list []snapshot.Usage) {
	const rule = " ----\t----\t----\n"
	fmt.Fprintf(w, "\n %s\tCount\tSize\n"+rule, title)
	for _, u := range list {
		fmt.Fprintf(w, " %s\t%d\t%s\n", printable(u.Name), u.Count, byteSize(int64(u.Sum)))
	}
	fmt.Fprintf(w, rule+" Total\t\t%s\n", byteSize(int64(totalSize(list))))
}

func printCounts(out io.Writer, items *snapshot.Inventory) {
	for kind, n := range items.Counts() {
		fmt.Fprintf(out, "  %s: %d\n", kind, n)
	}
}

func snapshotDecodeCommand() command {
	return command{
		usage:    "FILE",
		synopsis: "Prints the records of a snapshot as JSON",
		about:    "Prints one JSON object per line, with KV values in base64. The output includes\nthe snapshot's secrets.",
		local:    true,
		flags: func(_ *flag.FlagSet, c *call) func([]string) error {
			return c.withSnapshotFile(func(file *os.File) error {
				if err := decodeSnapshot(c.Stdout, file); err != nil {
					return c.failf("Error reading snapshot: %v", err)
				}
				return nil
			})
		},
	}
}

func decodeSnapshot(w io.Writer, file *os.File) error {
	// The first pass verifies the archive's integrity before anything is printed.
	meta, err := snapshot.File(file)(func(io.Reader) error { return nil })
	if err != nil {
		return err
	}
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	out := bufio.NewWriter(w)
	encoder := json.NewEncoder(out)
	if err := encoder.Encode(map[string]any{"Type": "SnapshotHeader", "Data": meta}); err != nil {
		return err
	}
	if _, err := snapshot.Scan(snapshot.File(file), func(r snapshot.Record) error { return encoder.Encode(r) }); err != nil {
		return err
	}
	return out.Flush()
}
