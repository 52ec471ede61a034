package text_test

import (
	"errors"
	"flag"
	"io"
	"strings"
	"testing"

	"tribune/internal/text"
)

func TestParseFlags(t *testing.T) {
	const unknown = "flag provided but not defined: "
	for args, want := range map[string]string{
		"-http-port 5 rest": "",
		"-htp-port 5":       unknown + "-htp-port (did you mean -http-port?)",
		"--HTTP-port=5":     unknown + "-HTTP-port (did you mean -http-port?)",
		"-x":                unknown + "-x",
		"-frobnicate":       unknown + "-frobnicate",
		"-seed 1..5":        `invalid value "1..5" for flag -seed: give a non-negative integer; -seeds takes a range`,
		"-seed -1":          `invalid value "-1" for flag -seed: give a non-negative integer`,
		"-http-port 1..5":   `invalid value "1..5" for flag -http-port: give a whole number`,
		"-rate often":       `invalid value "often" for flag -rate: give a number`,
		"-for 10":           `invalid value "10" for flag -for: give a duration with a unit, such as 90s`,
		"-v=perhaps":        `invalid boolean value "perhaps" for -v: give true or false`,
		"-seed":             "flag needs an argument: -seed",
	} {
		f := flag.NewFlagSet("", flag.ContinueOnError)
		f.SetOutput(io.Discard)
		f.Int("http-port", 0, "")
		f.Uint64("seed", 0, "")
		f.String("seeds", "", "")
		f.Float64("rate", 0, "")
		f.Duration("for", 0, "")
		f.Bool("v", false, "")
		f.String("o", "", "")
		err := text.ParseFlags(f, strings.Fields(args))
		if want == "" && err == nil {
			continue
		}
		if err == nil || err.Error() != want {
			t.Errorf("ParseFlags(%s) = %v, want %q", args, err, want)
		}
	}
}

func TestParseFlagsReturnsErrHelp(t *testing.T) {
	f := flag.NewFlagSet("", flag.ContinueOnError)
	f.SetOutput(io.Discard)
	if err := text.ParseFlags(f, []string{"-h"}); !errors.Is(err, flag.ErrHelp) {
		t.Errorf("ParseFlags(-h) = %v, want flag.ErrHelp", err)
	}
}

func TestCount(t *testing.T) {
	for n, want := range map[int]string{0: "0 clients", 1: "1 client", 2: "2 clients"} {
		if got := text.Count(n, "client"); got != want {
			t.Errorf("Count(%d, client) = %q, want %q", n, got, want)
		}
	}
}
