package cli

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path"
	"strings"
	"text/tabwriter"

	capi "github.com/hashicorp/consul/api"

	"tribune/internal/text"
)

type getOptions struct {
	detailed, keys, recurse, base64 bool
	separator                       string
}

func kvGetCommand() command {
	return command{
		usage:    "[options] KEY_OR_PREFIX",
		synopsis: "Retrieves or lists data from the KV store",
		about:    "Prints the value of a key, or with -recurse or -keys the entries under a prefix.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			var o getOptions
			f.BoolVar(&o.base64, "base64", false, "print values in base64")
			f.BoolVar(&o.detailed, "detailed", false, "print indexes, flags and session too; with -keys, needs -recurse")
			f.BoolVar(&o.keys, "keys", false,
				"print the keys under the prefix, up to the next -separator; with -recurse, all of them")
			f.BoolVar(&o.recurse, "recurse", false, "print all keys under the prefix with their values")
			f.StringVar(&o.separator, "separator", "/",
				"with -keys: `TEXT` after which keys are truncated; empty for whole keys")
			consistent := f.Bool("consistent", false, "have the leader confirm its leadership first")
			return func(args []string) error {
				if len(args) > 1 {
					return fmt.Errorf("too many arguments (expected 1, got %d)", len(args))
				}
				key := strings.TrimPrefix(strings.Join(args, ""), "/")
				if key == "" && !o.keys && !o.recurse {
					return fmt.Errorf("missing KEY argument")
				}
				q := c.query()
				q.RequireConsistent = *consistent
				return c.kvGet(key, o, q)
			}
		},
	}
}

func (c *call) kvGet(key string, o getOptions, q *capi.QueryOptions) error {
	client, err := c.client()
	if err != nil {
		return err
	}
	key = storedName(client.KV(), key, o.keys || o.recurse, q)
	switch {
	case o.keys && !o.recurse:
		keys, _, err := client.KV().Keys(key, o.separator, q)
		if err != nil {
			return fmt.Errorf("querying agent: %w", err)
		}
		for _, k := range keys {
			fmt.Fprintln(c.Stdout, c.keyName(k))
		}
		return nil
	case o.recurse:
		pairs, _, err := client.KV().List(key, q)
		if err != nil {
			return fmt.Errorf("querying agent: %w", err)
		}
		for i, p := range pairs {
			p.Key = c.keyName(p.Key)
			switch {
			case !o.detailed && o.keys:
				fmt.Fprintln(c.Stdout, p.Key)
				continue
			case !o.detailed:
				fmt.Fprintf(c.Stdout, "%s:%s\n", p.Key, formatValue(p.Value, o.base64))
				continue
			case i > 0:
				fmt.Fprintln(c.Stdout)
			}
			if err := printDetails(c.Stdout, p, o); err != nil {
				return err
			}
		}
		return nil
	}
	pair, _, err := client.KV().Get(key, q)
	if err != nil {
		return fmt.Errorf("querying agent: %w", err)
	}
	if pair == nil {
		return fmt.Errorf("no key exists at: %s", key)
	}
	if o.detailed {
		return printDetails(c.Stdout, pair, getOptions{base64: o.base64})
	}
	_, err = fmt.Fprintln(c.Stdout, formatValue(pair.Value, o.base64))
	return err
}

func formatValue(value []byte, encoded bool) string {
	if encoded {
		return base64.StdEncoding.EncodeToString(value)
	}
	return string(value)
}

// printDetails prints a pair's key, indexes, flags and session and, unless o.keys is set, its value.
func printDetails(out io.Writer, p *capi.KVPair, o getOptions) error {
	w := tabwriter.NewWriter(out, 0, 2, 6, ' ', 0)
	session := cmp.Or(p.Session, "-")
	fmt.Fprintf(w, "CreateIndex\t%d\nFlags\t%d\nKey\t%s\nLockIndex\t%d\nModifyIndex\t%d\nSession\t%s\n",
		p.CreateIndex, p.Flags, p.Key, p.LockIndex, p.ModifyIndex, session)
	if !o.keys {
		fmt.Fprintf(w, "Value\t%s\n", formatValue(p.Value, o.base64))
	}
	return w.Flush()
}

func kvPutCommand() command {
	return command{
		usage:    "[options] KEY [DATA]",
		synopsis: "Sets or updates data in the KV store",
		about: "Sets a key to DATA. \"@FILE\" reads DATA from a file, \"-\" from standard input.\n" +
			"Without DATA the value is empty.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			cas := f.Bool("cas", false, "set the key only if its ModifyIndex equals -modify-index; 0: only if it is absent")
			encoded := f.Bool("base64", false, "DATA is in base64")
			index := f.Uint64("modify-index", 0, "`INDEX` for -cas")
			flags := f.Uint64("flags", 0, "`NUMBER` to keep with the value, for applications")
			acquire := f.Bool("acquire", false, "lock the key for the session of -session")
			release := f.Bool("release", false, "release the lock that the session of -session has on the key")
			session := f.String("session", "", "`ID` of the session for -acquire and -release")
			return func(args []string) error {
				switch {
				case len(args) == 0:
					return errors.New("missing KEY argument")
				case len(args) > 2:
					return fmt.Errorf("too many arguments (expected 1 or 2, got %d)", len(args))
				}
				if (*acquire || *release) && *session == "" {
					return errors.New("missing -session (required with -acquire and -release)")
				}
				if *cas && (*acquire || *release) {
					return errors.New("-cas cannot be combined with -acquire or -release")
				}
				key := args[0] // the API client refuses keys that begin with a slash
				value, err := c.putValue(args[1:], *encoded)
				if err != nil {
					return err
				}
				client, err := c.clientToChange(key, false)
				if err != nil {
					return err
				}
				c.noteUncleanKey(key)
				pair := &capi.KVPair{Key: key, Flags: *flags, ModifyIndex: *index, Value: value, Session: *session}
				if *acquire || *release {
					return c.kvLock(client, pair, *release)
				}
				return c.kvPut(client, pair, *cas)
			}
		},
	}
}

// noteUncleanKey warns if a key that is about to be written has the segment "." or "", which Consul would drop.
func (c *call) noteUncleanKey(key string) {
	if strings.Contains("/"+key+"/", "/./") || strings.Contains(key, "//") {
		fmt.Fprintf(c.Stderr, "Note: the key %.200q is stored as written; Consul would shorten it to %.200q\n", key, path.Clean(key))
	}
}

// putValue returns the value for "kv put". A value may be binary, so without -base64 the input is
// kept unchanged; likely mistakes, such as a byte order mark, only cause a note on standard error.
func (c *call) putValue(args []string, encoded bool) ([]byte, error) {
	if len(args) == 0 {
		return nil, nil
	}
	if encoded {
		b, err := c.textInput(args[0])
		if err != nil {
			return nil, err
		}
		decoded, err := base64.StdEncoding.DecodeString(string(bytes.TrimSpace(b)))
		if err != nil {
			return nil, fmt.Errorf("cannot base 64 decode data: %w", err)
		}
		return decoded, nil
	}
	b, err := c.input(args[0])
	if err != nil {
		return nil, err
	}
	if text.HasBOM(b) {
		fmt.Fprintln(c.Stderr, "Note: the value begins with a byte order mark, which is stored with it")
	}
	if info, err := os.Stat(args[0]); err == nil && !info.IsDir() && args[0] != "-" && !strings.HasPrefix(args[0], "@") {
		fmt.Fprintf(c.Stderr, "Note: the value is the text %q; for the content of that file write @%s\n", args[0], args[0])
	}
	return b, nil
}

// kvLock locks a pair's key for its session, or releases the lock.
func (c *call) kvLock(client *capi.Client, p *capi.KVPair, release bool) error {
	change := client.KV().Acquire
	action := "acquire"
	done := "acquired"
	if release {
		change = client.KV().Release
		action = "release"
		done = "released"
	}
	ok, _, err := change(p, nil)
	if err != nil {
		return fmt.Errorf("failed writing data: %w", err)
	}
	if !ok {
		return fmt.Errorf("did not %s lock", action)
	}
	_, err = fmt.Fprintf(c.Stdout, "Success! Lock %s on: %s\n", done, p.Key)
	return err
}

func (c *call) kvPut(client *capi.Client, p *capi.KVPair, cas bool) error {
	if !cas {
		if _, err := client.KV().Put(p, nil); err != nil {
			return fmt.Errorf("failed writing data: %w", err)
		}
		_, err := fmt.Fprintf(c.Stdout, "Success! Data written to: %s\n", p.Key)
		return err
	}
	ok, _, err := client.KV().CAS(p, nil)
	if err != nil {
		return fmt.Errorf("did not write to %s: %w", p.Key, err)
	}
	if !ok && p.ModifyIndex == 0 {
		return fmt.Errorf("did not write to %s: CAS performed with index=0 and key already exists", p.Key)
	}
	if !ok {
		return fmt.Errorf("did not write to %s: CAS failed", p.Key)
	}
	_, err = fmt.Fprintf(c.Stdout, "Success! Data written to: %s\n", p.Key)
	return err
}

func kvDeleteCommand() command {
	return command{
		usage:    "[options] KEY_OR_PREFIX",
		synopsis: "Removes data from the KV store",
		about:    "Deletes a key, or with -recurse every key under a prefix.",
		flags: func(f *flag.FlagSet, c *call) func([]string) error {
			cas := f.Bool("cas", false, "delete the key only if its ModifyIndex equals -modify-index")
			index := f.Uint64("modify-index", 0, "`INDEX` for -cas")
			recurse := f.Bool("recurse", false, "delete every key under the prefix")
			return func(args []string) error {
				if len(args) > 1 {
					return fmt.Errorf("too many arguments (expected 1, got %d)", len(args))
				}
				key := strings.TrimPrefix(strings.Join(args, ""), "/")
				switch {
				case *recurse && *cas:
					return fmt.Errorf("cannot specify both -cas and -recurse")
				case key == "" && !*recurse:
					return fmt.Errorf("missing KEY argument")
				case *cas && *index == 0:
					return fmt.Errorf("must specify -modify-index with -cas")
				case *index != 0 && !*cas:
					return fmt.Errorf("cannot specify -modify-index without -cas")
				}
				return c.kvDelete(key, *recurse, *cas, *index)
			}
		},
	}
}

func (c *call) kvDelete(key string, recurse, cas bool, index uint64) error {
	client, err := c.clientToChange(key, recurse)
	if err != nil {
		return err
	}
	switch {
	case recurse:
		if _, err := client.KV().DeleteTree(key, nil); err != nil {
			return fmt.Errorf("did not delete prefix %s: %w", key, err)
		}
		_, err = fmt.Fprintf(c.Stdout, "Success! Deleted keys with prefix: %s\n", key)
	case cas:
		ok, _, derr := client.KV().DeleteCAS(&capi.KVPair{Key: key, ModifyIndex: index}, nil)
		if derr != nil {
			return fmt.Errorf("did not delete key %s: %w", key, derr)
		}
		if !ok {
			return fmt.Errorf("did not delete key %s: CAS failed", key)
		}
		_, err = fmt.Fprintf(c.Stdout, "Success! Deleted key: %s\n", key)
	default:
		if _, err := client.KV().Delete(key, nil); err != nil {
			return fmt.Errorf("deleting key %s: %w", key, err)
		}
		_, err = fmt.Fprintf(c.Stdout, "Success! Deleted key: %s\n", key)
	}
	return err
}

// exportedEntry is an entry in Consul's export format.
type exportedEntry struct {
	Key   string `json:"key"`
	Flags uint64 `json:"flags"`
	Value []byte `json:"value"`
}

func kvExportCommand() command {
	return command{
		usage:    "[options] [PREFIX]",
		synopsis: "Exports a tree from the KV store as JSON",
		about:    "Prints every entry under a prefix as JSON for `tribune kv import`.",
		flags: func(_ *flag.FlagSet, c *call) func([]string) error {
			return func(args []string) error {
				if len(args) > 1 {
					return fmt.Errorf("too many arguments (expected 1, got %d)", len(args))
				}
				prefix := strings.TrimPrefix(strings.Join(args, ""), "/")
				client, err := c.client()
				if err != nil {
					return err
				}
				prefix = storedName(client.KV(), prefix, true, c.query())
				pairs, _, err := client.KV().List(prefix, c.query())
				if err != nil {
					return fmt.Errorf("querying agent: %w", err)
				}
				out := make([]exportedEntry, len(pairs))
				for i, p := range pairs {
					// Export an empty value as "", not null: other programs expect a string.
					out[i] = exportedEntry{p.Key, p.Flags, append([]byte{}, p.Value...)}
				}
				b, err := json.MarshalIndent(out, "", "\t")
				if err != nil {
					return err
				}
				_, err = fmt.Fprintln(c.Stdout, string(b))
				return err
			}
		},
	}
}

// mergeSlashes returns a key without leading and repeated slashes.
func mergeSlashes(key string) string {
	for strings.Contains(key, "//") {
		key = strings.ReplaceAll(key, "//", "/")
	}
	return strings.TrimPrefix(key, "/")
}

// clientToChange returns a client for a change of a key or prefix. It fails if a read would return the data of another name,
// which the change would leave as they are. It does not choose that name instead: "app/$UNSET/" would then delete all of "app/".
func (c *call) clientToChange(key string, isPrefix bool) (*capi.Client, error) {
	client, err := c.client()
	if err != nil {
		return nil, err
	}
	if stored := storedName(client.KV(), key, isPrefix, c.query()); stored != key {
		return nil, fmt.Errorf("nothing was changed: %.200q does not exist, but %.200q does; check the repeated slash", key, stored)
	}
	return client, nil
}

// storedName returns the name under which to read a key or prefix. Scripts that join paths produce
// repeated slashes; if such a name does not exist but its form with merged slashes does, storedName
// returns the merged form.
func storedName(kv *capi.KV, key string, isPrefix bool, q *capi.QueryOptions) string {
	exists := func(name string) bool { // the read that follows reports errors
		if isPrefix {
			keys, _, _ := kv.Keys(name, "/", q)
			return len(keys) > 0
		}
		pair, _, _ := kv.Get(name, q)
		return pair != nil
	}
	if strings.Contains(key, "//") && !exists(key) && exists(mergeSlashes(key)) {
		return mergeSlashes(key)
	}
	return key
}
