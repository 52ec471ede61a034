package campaignflags

import (
	"flag"
	"os"
	"regexp"
	"strings"
	"testing"
)

func parse(t *testing.T, args []string) (*Options, *flag.FlagSet) {
	t.Helper()
	o, f := new(Options), flag.NewFlagSet("", flag.ContinueOnError)
	o.Define(f)
	f.String("mutant", "", "") // a flag that Define does not add
	if err := f.Parse(args); err != nil {
		t.Fatal(err)
	}
	return o, f
}

func TestCheck(t *testing.T) {
	for args, want := range map[string]string{
		"":                                  "",
		"-url u -join -for 1h -creds c":     "",
		"-url u -parallel 0 -renew -http=":  "",
		"-results -data d -junit j":         "",
		"-name a.b":                         "-name",
		"-for -1s":                          "negative",
		"-lease 10ms":                       "at least 1s",
		"-parallel -1":                      "-parallel -1",
		"-port 70000":                       "-port 70000",
		"-url u -replicas 6":                "-replicas 6",
		"-join":                             "needs the -url",
		"-url u -join -parallel 0":          "would do nothing",
		"-url u -tls-cert c":                "both",
		"-http 8080":                        "a host and a port",
		"-url u -join -junit j":             "-junit has no effect with -join",
		"-url u -join -results -parallel 1": "has no effect",
		"-results -cases 5":                 "-cases has no effect with -results",
		"-url u -data d":                    "-data has no effect with -url",
		"-creds c":                          "-creds has no effect without -url",
	} {
		o, f := parse(t, strings.Fields(args))
		if err := o.Check(f); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("Check(%q) = %v, want an error with %q (nil if empty)", args, err, want)
		}
	}
}

func TestManifestHasValidOptions(t *testing.T) {
	text, err := os.ReadFile("../../../packaging/kubernetes/campaign/campaign.yaml")
	commands := strings.Split(string(text), "- campaign\n")[1:]
	if len(commands) != 2 {
		t.Fatalf("the manifest has %d commands (%v), want a coordinator and a worker", len(commands), err)
	}
	for _, command := range commands {
		var args []string
		for _, match := range regexp.MustCompile(`- (-\S+)`).FindAllStringSubmatch(command, -1) {
			args = append(args, match[1])
		}
		if o, f := parse(t, args); o.Check(f) != nil || o.URL == "" {
			t.Errorf("Check(%q) = %v, want valid options with -url", args, o.Check(f))
		}
	}
}

func TestArgsRoundTrip(t *testing.T) {
	want, f := parse(t, []string{"-mutant", "m", "-renew", "-for", "90m", "-http", "", "-report", "-a b"})
	args := Args(f)
	if got, _ := parse(t, args); *got != *want || len(args) != 4 {
		t.Errorf("Args() = %q, which parse as %+v; want 4 that parse as %+v", args, got, want)
	}
}
