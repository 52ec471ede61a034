package cli

import (
	"bytes"
	"encoding/base64"
	"flag"
	"strings"
	"testing"
)

func TestKeygen(t *testing.T) {
	var out bytes.Buffer
	run := keygenCommand().flags(flag.NewFlagSet("keygen", flag.ContinueOnError), &call{Env: Env{Stdout: &out}})
	if err := run(nil); err != nil {
		t.Fatal(err)
	}
	if key, err := base64.StdEncoding.DecodeString(strings.TrimSpace(out.String())); err != nil || len(key) != 32 {
		t.Errorf("keygen printed %q (%v), want 32 bytes in base64", out.String(), err)
	}
}
