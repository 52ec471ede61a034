package cli

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"math"
	"regexp"
	"slices"
	"strings"

	capi "github.com/hashicorp/consul/api"

	"tribune/internal/text"
	"tribune/internal/userfile"
)

// Limits on each transaction of an import. Even in base64, importBatchBytes stays below the agent's
// default limit of 512 KiB. A larger entry is sent alone.
const (
	importBatchOps   = 128
	importBatchBytes = 256 << 10
)

func kvImportCommand() command {
	return command{
		usage:    "[options] DATA",
		synopsis: "Imports a tree stored as JSON to the KV store",
		about: "Imports the JSON that `tribune kv export` prints. \"@FILE\" reads DATA from a\n" +
			"file, \"-\" from standard input. If an entry is invalid, none is written.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			prefix := f.String("prefix", "", "`PREFIX` to put before every key, with a slash between")
			return func(args []string) error {
				if len(args) != 1 {
					return fmt.Errorf("expected DATA, got %d arguments", len(args))
				}
				b, err := c.inputWith(readExport, args[0])
				if err != nil {
					return err
				}
				if b, err = text.Decode(b); err != nil {
					return err
				}
				entries, err := parseExport(b, mergeSlashes(*prefix+"/"))
				if err != nil {
					return err
				}
				return c.kvImport(entries)
			}
		},
	}
}

// readExport reads the input of kv import, which can be as large as a cluster's data.
func readExport(r io.Reader, name string) ([]byte, error) {
	return userfile.ReadLarge(r, name, "an export", beginsLikeExport)
}

// beginsLikeExport reports whether head can be the beginning of a JSON list of objects, in UTF-8 or UTF-16.
func beginsLikeExport(head []byte) bool {
	// text.Decode would refuse a head that ends within a character. The bytes of UTF-16's mark match U+FFFD.
	return regexp.MustCompile(`^[\x{FEFF}\x{FFFD}]*[\s\x00]*\[[\s\x00]*\{`).Match(head)
}

// importEntry is an entry with its position in the input, counted from 1.
type importEntry struct {
	exportedEntry
	number int
}

func (e importEntry) String() string { return fmt.Sprintf("entry %d, key %.200q", e.number, e.Key) }

func (e importEntry) size() int { return len(e.Key) + len(e.Value) }

// parseExport reads the output of kv export, and puts prefix before each key.
func parseExport(b []byte, prefix string) ([]importEntry, error) {
	var list []json.RawMessage
	if err := json.Unmarshal(b, &list); err != nil {
		if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
			line := 1 + bytes.Count(b[:min(int(syntax.Offset), len(b))], []byte("\n"))
			return nil, fmt.Errorf("cannot unmarshal data: %w (line %d)", err, line)
		}
		return nil, errors.New("cannot unmarshal data: it is not a list of entries")
	}
	entries := make([]importEntry, len(list))
	for i, raw := range list {
		e := &entries[i]
		e.number = i + 1
		err := json.Unmarshal(raw, &e.exportedEntry)
		if corrupt, ok := errors.AsType[base64.CorruptInputError](err); ok {
			err = corrupt // newer Go releases wrap it in a message with Go type names
		}
		switch {
		case err != nil:
			return nil, fmt.Errorf("cannot unmarshal data: %w (%v)", err, e)
		case e.Key == "":
			return nil, fmt.Errorf("entry %d has no key", e.number)
		case e.Key[0] == '/' && prefix == "":
			return nil, fmt.Errorf("%v: a key must not begin with a '/': remove it, or use -prefix", e)
		}
		e.Key = prefix + strings.TrimLeft(e.Key, "/")
	}
	return entries, nil
}

func (c *call) kvImport(entries []importEntry) error {
	client, err := c.client()
	if err != nil {
		return err
	}
	im := importer{client, c.Stdout}
	if err := im.checkSizes(entries); err != nil {
		return fmt.Errorf("nothing was imported: %w", err)
	}
	for _, e := range entries {
		c.noteUncleanKey(e.Key)
		if e.Key != strings.TrimSpace(e.Key) {
			fmt.Fprintf(c.Stderr, "Note: %v begins or ends with white space\n", e)
		}
	}
	for len(entries) > 0 {
		n := 1
		for size := entries[0].size(); n < min(len(entries), importBatchOps); n++ {
			if size += entries[n].size(); size > importBatchBytes {
				break
			}
		}
		if err := im.write(entries[:n]); err != nil {
			return err
		}
		entries = entries[n:]
	}
	return nil
}

// importer writes entries, and lists their keys on out.
type importer struct {
	client *capi.Client
	out    io.Writer
}

// checkSizes returns an error if the agent would refuse a value for its size, or if a probe fails.
// It probes the agent's limits with the largest values, using a check-and-set that can never succeed.
func (im importer) checkSizes(entries []importEntry) error {
	const impossibleIndex = math.MaxInt64
	bySize := slices.SortedFunc(slices.Values(entries), func(a, b importEntry) int { return len(b.Value) - len(a.Value) })
	for _, e := range bySize {
		op := &capi.KVTxnOp{Verb: capi.KVCAS, Key: e.Key, Value: e.Value, Index: impossibleIndex}
		if _, _, _, err := im.client.Txn().Txn(capi.TxnOps{{KV: op}}, nil); !isTooLarge(err) {
			return err
		}
		if _, _, err := im.client.KV().CAS(&capi.KVPair{Key: e.Key, Value: e.Value,
			ModifyIndex: impossibleIndex}, nil); err != nil {
			return fmt.Errorf("%v: %w", e, err)
		}
	}
	return nil
}

// write writes a batch in one transaction, or in parts if that is too large.
func (im importer) write(batch []importEntry) error {
	var ops capi.TxnOps
	var report bytes.Buffer
	for _, e := range batch {
		ops = append(ops, &capi.TxnOp{KV: &capi.KVTxnOp{Verb: capi.KVSet, Key: e.Key, Flags: e.Flags, Value: e.Value}})
		fmt.Fprintf(&report, "Imported: %s\n", printable(e.Key))
	}
	first := batch[0]
	ok, resp, _, err := im.client.Txn().Txn(ops, nil)
	switch {
	case isTooLarge(err) && len(batch) > 1:
		if err := im.write(batch[:len(batch)/2]); err != nil {
			return err
		}
		return im.write(batch[len(batch)/2:])
	case isTooLarge(err): // a plain PUT is not base64-encoded, so the entry may still fit
		_, err = im.client.KV().Put(&capi.KVPair{Key: first.Key, Flags: first.Flags, Value: first.Value}, nil)
	case err == nil && !ok:
		err = errors.New("the transaction was rolled back")
		if len(resp.Errors) > 0 && uint(resp.Errors[0].OpIndex) < uint(len(batch)) {
			err = fmt.Errorf("%v: %s", batch[resp.Errors[0].OpIndex], resp.Errors[0].What)
		}
	}
	if err != nil {
		return fmt.Errorf("failed writing data, starting at %v: %w", first, err)
	}
	_, err = report.WriteTo(im.out)
	return err
}

// isTooLarge reports whether a transaction exceeded a limit. It matches the message, because the
// client's error has no HTTP status.
func isTooLarge(err error) bool {
	if err == nil {
		return false
	}
	text := strings.ToLower(err.Error())
	return strings.Contains(text, "too large") || strings.Contains(text, "too many operations")
}
