package main

import (
	"errors"
	"reflect"
	"strings"
	"testing"
)

// helpTexts maps commands to their output with -h. The text of wait has simctl's format, the others tribune's.
var helpTexts = map[string]string{
	"": `Usage: tool [--help] <command> [<args>]

Available commands are:
    kv      Stores keys
    wait    Waits

`,
	"kv": `Usage: tool kv <subcommand> [options] [args]

  Stores keys and their values.

Subcommands:
    put    Sets a key
`,
	"kv put": `Usage: tool kv put [options] KEY [DATA]

  Sets a key to DATA.
  DATA may be omitted.

Options

  -cas
    	only if it is unchanged
  -token-file FILE
    	FILE with the token,
    	on one line (default none)
`,
	"wait": `Usage: tool wait FILE

Waits for a file.

Options:
  -h	explain the command
  -o FILE
    	FILE: output file
`,
}

func help(args ...string) (string, error) {
	text, ok := helpTexts[strings.Join(args[:len(args)-1], " ")]
	if last := args[len(args)-1]; last != "-h" || !ok {
		return "", errors.New("no such command")
	}
	return text, nil
}

func TestRead(t *testing.T) {
	got, err := read(help, "tool")
	if err != nil {
		t.Fatal(err)
	}
	want := command{
		words: []string{"tool"}, usage: "[--help] <command> [<args>]",
		subcommands: []command{{
			words: []string{"tool", "kv"}, summary: "Stores keys", usage: "<subcommand> [options] [args]",
			text: "\nStores keys and their values.\n\n",
			subcommands: []command{{
				words: []string{"tool", "kv", "put"}, summary: "Sets a key", usage: "[options] KEY [DATA]",
				text: "\nSets a key to DATA.\nDATA may be omitted.\n\n",
				options: []option{
					{name: "-cas", description: "only if it is unchanged"},
					{name: "-token-file", value: "FILE", description: "FILE with the token, on one line (default none)"},
				},
			}},
		}, {
			words: []string{"tool", "wait"}, summary: "Waits", usage: "FILE", text: "\nWaits for a file.\n\n",
			options: []option{
				{name: "-h", description: "explain the command"},
				{name: "-o", value: "FILE", description: "output file"},
			},
		}},
	}
	got.text = strings.TrimSpace(got.text)
	if !reflect.DeepEqual(got, want) {
		t.Errorf("read(tool) =\n%+v\nwant:\n%+v", got, want)
	}
}

// TestReadRejectsOtherFormats checks that a missing usage line, an empty list of commands and an option
// in an unknown format are errors.
func TestReadRejectsOtherFormats(t *testing.T) {
	for name, text := range map[string]string{
		"no usage":              "tool stores keys\n",
		"no commands":           "Usage: tool <command>\n\nnone\n",
		"unknown option format": "Usage: tool\n\nOptions:\n  --cas=N, -c  only if unchanged\n",
	} {
		t.Run(name, func(t *testing.T) {
			c, err := read(func(...string) (string, error) { return text, nil }, "tool")
			if err == nil {
				t.Errorf("read(%q) = %+v, want an error", text, c)
			}
		})
	}
}

func TestPageEscapesRoff(t *testing.T) {
	page := command{words: []string{"tool"}, text: ".hidden file's -flag \\n"}.page("1", "2026-01-01")
	if want := `\&.hidden file\(aqs \-flag \en`; !strings.Contains(page, want) {
		t.Errorf("page() = %q, want it to contain %q", page, want)
	}
}
