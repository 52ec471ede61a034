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
	run := keygenVerb().flags(flag.NewFlagSet("keygen", flag.ContinueOnError), &call{Env: Env{Stdout: &out}})
	if err := run(nil); err != nil {
		t.Fatal(err)
	}
	if key, err := base64.StdEncoding.DecodeString(strings.TrimSpace(out.String())); err != nil || len(key) != 32 {
		t.Errorf("%q, %v", out.String(), err)
	}
}

func TestLaterCommandsTakeConsulsFlags(t *testing.T) {
	for name, args := range map[string][]string{
		"login": {"-method=x"},
	} {
		f := flag.NewFlagSet(name, flag.ContinueOnError)
		run := otherCommands()[name].flags(f, &call{})
		if err := f.Parse(args); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if err := run(f.Args()); err == nil ||
			!strings.Contains(err.Error(), "will come in a later release; docs/coming-from-consul.md") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
