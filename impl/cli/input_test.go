package cli_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tribune/internal/userfile"
)

// oversizedFile returns the name of a sparse file that has zeros after head, and exceeds the limit of inputs.
func oversizedFile(t *testing.T, head string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "huge.json")
	if err := errors.Join(os.WriteFile(name, []byte(head), 0o600), os.Truncate(name, userfile.MaxSize+1)); err != nil {
		t.Fatal(err)
	}
	return name
}

func TestOversizedInputIsRefused(t *testing.T) {
	file := oversizedFile(t, "")
	const refusal = " is larger than the limit of 128 MiB"
	for _, c := range []struct{ line, want string }{
		{"kv put k @FILE", file + refusal},
		{"kv put -base64 k @FILE", file + refusal},
		{"kv import @FILE", file + " does not begin like an export, and" + refusal},
		{"kv get -token-file FILE k", file + refusal},
		{"kv get -ca-file FILE k", file + refusal},
		{"acl policy create -name p -rules @FILE", file + refusal},
		{"services register FILE", file + refusal},
		{"validate FILE", file + refusal},
		{"validate " + filepath.Dir(file), file + refusal},
		{"snapshot restore FILE", "failed to decompress snapshot"},
	} {
		cliCase{line: strings.ReplaceAll(c.line, "FILE", file), status: 1, stderr: c.want}.check(t)
	}
}

func TestOversizedStandardInputIsRefused(t *testing.T) {
	stdin := strings.Repeat("x", userfile.MaxSize+1)
	for line, want := range map[string]string{
		"kv put k -": "standard input: it is larger than the limit of 128 MiB",
		"exec -":     "standard input is larger than the limit of 128 MiB",
	} {
		cliCase{line: line, stdin: stdin, status: 1, stderr: want}.check(t)
	}
}

func TestKVImportReadsLargeExports(t *testing.T) {
	// The zeros are the first error, so the whole file was read.
	file := oversizedFile(t, `[{"key":"a"}`)
	cliCase{line: "kv import @" + file, status: 1, stderr: "NUL character"}.check(t)
}
