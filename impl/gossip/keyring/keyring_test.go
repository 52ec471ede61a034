package keyring

import (
	"bytes"
	"encoding/base64"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// key returns the test key that a letter stands for.
func key(letter byte) []byte { return bytes.Repeat([]byte{letter}, 16) }

// letters returns the letters that stand for the keys of k, the primary key first.
func letters(k *Keyring) string {
	var all []byte
	for _, key := range k.Keys() {
		all = append(all, key[0])
	}
	return string(all)
}

func open(t *testing.T, file string, initial ...[]byte) *Keyring {
	t.Helper()
	k, err := Open(file, initial)
	if err != nil || k == nil {
		t.Fatalf("Open(%q) = %v, %v, want a keyring", file, k, err)
	}
	return k
}

func TestApply(t *testing.T) {
	file := filepath.Join(t.TempDir(), "local.keyring")
	k := open(t, file, key('a'))
	for _, step := range []struct {
		op      Op
		key     byte
		want    string
		wantErr bool
	}{
		{Use, 'b', "a", true},
		{Install, 'b', "ab", false},
		{Install, 'b', "ab", false},
		{Install, 'c', "abc", false},
		{Remove, 'a', "abc", true},
		{Use, 'c', "cab", false},
		{Use, 'c', "cab", false},
		{Remove, 'a', "cb", false},
		{Remove, 'a', "cb", false},
		{"rotate", 'b', "cb", true},
	} {
		err := k.Apply(step.op, key(step.key))
		memory, disk := letters(k), letters(open(t, file, key('a')))
		if (err != nil) != step.wantErr || memory != step.want || disk != step.want {
			t.Fatalf("Apply(%s, %c) = %v, leaving %q in memory and %q on disk; want %q, error: %t",
				step.op, step.key, err, memory, disk, step.want, step.wantErr)
		}
	}
}

func TestFailedWriteChangesNothing(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "serf")
	k := open(t, filepath.Join(dir, "local.keyring"), key('a'))
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(dir, nil, 0o600); err != nil { // a file in the place of the directory
		t.Fatal(err)
	}
	if err := k.Apply(Install, key('b')); err == nil || letters(k) != "a" {
		t.Errorf("Apply(install, b) = %v, leaving %q; want an error and %q", err, letters(k), "a")
	}
}

func TestConfirmedFileOverridesInitialKeys(t *testing.T) {
	file := filepath.Join(t.TempDir(), "local.keyring")
	open(t, file, key('a'))
	if got := letters(open(t, file)); got != "a" {
		t.Errorf("Open(no initial keys) has keys %q, want %q", got, "a")
	}
	if err := open(t, file, key('b')).Confirm(); err != nil {
		t.Fatal(err)
	}
	if got := letters(open(t, file, key('c'))); got != "b" {
		t.Errorf("Open(initial key c) after Confirm() of b has keys %q, want %q", got, "b")
	}
}

func TestParse(t *testing.T) {
	a := base64.StdEncoding.EncodeToString(key('a'))
	for content, wantErr := range map[string]string{
		"\ufeff[\r\n  \"" + a + "\"\r\n]\r\n": "",
		"":                                    "unexpected end",
		"[]":                                  "0 keys",
		`["` + a + `", "YQ=="]`:               "key 2: key size",
		`["` + a + `!"]`:                      "key 1: illegal base64",
	} {
		_, err := parse([]byte(content))
		if (err == nil) != (wantErr == "") ||
			err != nil && (!strings.Contains(err.Error(), wantErr) || strings.Contains(err.Error(), a)) {
			t.Errorf("parse(%q): error = %v, want %q in it (nil if that is empty) and no key", content, err, wantErr)
		}
	}
}

func TestDamagedFileIsKept(t *testing.T) {
	file := filepath.Join(t.TempDir(), "local.keyring")
	if err := os.WriteFile(file, []byte("["), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := Open(file, [][]byte{key('a')})
	if content, _ := os.ReadFile(file); err == nil || string(content) != "[" {
		t.Errorf("Open = %v, leaving %q; want an error and the file unchanged", err, content)
	}
}
