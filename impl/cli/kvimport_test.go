package cli_test

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"tribune/impl/config"
)

// wantOutput checks that a command succeeds and prints want.
func (a *localAgent) wantOutput(line, want string) {
	a.Helper()
	if status, stdout, stderr := a.run(line, 0); status != 0 || stdout != want {
		a.Errorf("tribune %.80s: status %d, stdout %q, stderr %q; want 0 and %q", line, status, stdout, stderr, want)
	}
}

func exportEntry(key string, size int) string {
	return fmt.Sprintf(`{"key":%q,"value":%q}`, key, base64.StdEncoding.EncodeToString(make([]byte, size)))
}

func smallLimits(c *config.Config) { c.KVMaxValueSize, c.HTTP.MaxTxnLen = 5000, 5000 }

func TestKVImportValidatesBeforeWriting(t *testing.T) {
	withLocalAgent(t, func(a *localAgent) {
		for entry, want := range map[string]string{
			`null`:                    "Entry 201 has no key",
			`{"key":"/b"}`:            `Entry 201, key "/b": a key must not begin`,
			`{"key":"b","value":"?"}`: `(entry 201, key "b")`,
			`{"key":"b","flags":-1}`:  `(entry 201, key "b")`,
			exportEntry("b", 5001):    `Nothing was imported: entry 201, key "b"`,
		} {
			status, _, stderr := a.run("kv import ["+strings.Repeat(`{"key":"a"},`, 200)+entry+"]", 0)
			if status != 1 || !strings.Contains(stderr, want) {
				a.Errorf("kv import with the entry %.40s: status %d, stderr %q; want 1 and %q",
					entry, status, stderr, want)
			}
			a.wantOutput("kv get -keys", "")
		}
	}, smallLimits)
}

func TestKVImportAdaptsToLimits(t *testing.T) {
	withLocalAgent(t, func(a *localAgent) {
		entries := []string{exportEntry("big", 5000)}
		keys := "big\n"
		for i := range 200 {
			entries = append(entries, exportEntry(fmt.Sprintf("k%03d", i), 10))
			keys += fmt.Sprintf("k%03d\n", i)
		}
		a.wantOutput("kv import ["+strings.Join(entries, ",")+"]", "Imported: "+strings.ReplaceAll(keys, "k", "Imported: k"))
		a.wantOutput("kv get -keys", keys)
	}, smallLimits)
}

func TestKVWithUnusualKeys(t *testing.T) {
	withLocalAgent(t, func(a *localAgent) {
		a.wantOutput(`kv import -prefix /a//b/ [{"key":"/c","value":"MQ=="},{"key":"d/","value":null}]`,
			"Imported: a/b/c\nImported: a/b/d/\n")
		a.wantOutput("kv get a//b//c", "1\n")
		a.wantOutput("kv get -keys a//", "a/b/\n")
		a.wantOutput("kv get -recurse a//b/c", "a/b/c:1\n")
		a.wantOutput(`kv import [{"key":"a//b//c","value":"Mg=="},{"key":"m\u0020"}]`, "Imported: a//b//c\nImported: m \n")
		a.wantOutput("kv get a//b//c", "2\n")
		for line, want := range map[string]bool{
			"kv put ./x/y": true, `kv import [{"key":"x/./y"}]`: true, `kv import -prefix ./x [{"key":"y"}]`: true, "kv put .x/y.": false,
		} {
			if status, _, stderr := a.run(line, 0); status != 0 || strings.Contains(stderr, "Consul would shorten it") != want {
				a.Errorf("tribune %s: status %d, stderr %q; want 0, and a note: %t", line, status, stderr, want)
			}
		}
	})
}

func TestKVChangesNoOtherNameThanItReads(t *testing.T) {
	withLocalAgent(t, func(a *localAgent) {
		a.wantOutput("kv put a/b old", "Success! Data written to: a/b\n")
		for _, line := range []string{
			"kv put a//b new", "kv put -cas -modify-index 0 a//b new", "kv put -acquire -session s a//b", "kv delete a//b",
			"kv delete -cas -modify-index 1 a//b", "kv delete -recurse a//b",
		} {
			const want = `Error! Nothing was changed: "a//b" does not exist, but "a/b" does; check the repeated slash` + "\n"
			if status, out, stderr := a.run(line, 0); status != 1 || out != "" || stderr != want {
				a.Errorf("tribune %s: status %d, stdout %q, stderr %q; want 1 and only %q", line, status, out, stderr, want)
			}
		}
		a.wantOutput("kv get -recurse", "a/b:old\n")

		a.wantOutput(`kv import [{"key":"a//b"}]`, "Imported: a//b\n")
		for _, line := range []string{"kv put a//b new", "kv delete a//b", "kv delete no//key"} {
			if status, _, stderr := a.run(line, 0); status != 0 {
				a.Errorf("tribune %s: status %d, stderr %q; want 0", line, status, stderr)
			}
		}
		a.wantOutput("kv get -recurse", "a/b:old\n")
	})
}
