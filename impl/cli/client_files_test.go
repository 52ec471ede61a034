package cli_test

import (
	"os"
	"path/filepath"
	"testing"
)

func TestTokenFileEncodings(t *testing.T) {
	file := filepath.Join(t.TempDir(), "token")
	wantToken := func(flags, token string) {
		t.Helper()
		cliCase{
			line: "kv delete " + flags + " k", requests: []string{"DELETE /v1/kv/k as " + token},
			stdout: "Success! Deleted key: k\n",
		}.check(t)
	}
	t.Setenv("CONSUL_HTTP_TOKEN", "env")
	for content, want := range map[string]string{
		"ab\n": "ab", "\ufeffab \r\n": "ab", "\xff\xfea\x00b\x00\r\x00\n\x00": "ab", "\xfe\xff\x00a\x00b": "ab",
		"\ufeffenv": "env", "\ufeff\r\n": "env",
	} {
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		t.Setenv("CONSUL_HTTP_TOKEN_FILE", "")
		wantToken("-token-file "+file, want)
		t.Setenv("CONSUL_HTTP_TOKEN_FILE", file)
		wantToken("", want)
		wantToken("-token flag", "flag")
	}
}
