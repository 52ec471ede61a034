package agenttoken

import (
	"errors"
	"os"
	"testing"
)

func TestPrecedenceAndPersistence(t *testing.T) {
	dir := t.TempDir()
	file := dir + "/acl-tokens.json"
	if err := os.WriteFile(file, []byte("\ufeff{\"agent_master\": \"old\"}\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	var s *Store
	restart := func() {
		var err error
		if s, err = Open(file); err != nil {
			t.Fatal(err)
		}
		s.Configure(Secrets{Default: "default", Agent: "configured", DNS: "configured"})
	}
	check := func(when string, want Secrets) {
		for k := range want {
			if got := s.Get(k); got != want[k] {
				t.Errorf("%s: Get(%s) = %q, want %q", when, k, got, want[k])
			}
		}
	}
	restart()
	if err := errors.Join(s.Set(Agent, "set"), s.Set(DNS, "")); err != nil {
		t.Fatal(err)
	}
	check("after Set", Secrets{Agent: "set", DNS: "default", Recovery: "old", Replication: ""})
	restart()
	check("after a restart", Secrets{Agent: "set", DNS: "configured", Recovery: "old"})

	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	if err := s.Set(Agent, "lost"); err == nil {
		t.Error("Set without a directory = nil, want an error")
	}
	check("after a failed Set", Secrets{Agent: "set"})
}
