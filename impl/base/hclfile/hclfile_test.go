package hclfile_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"tribune/impl/base/hclfile"
)

func TestDecode(t *testing.T) {
	const want = `{"a":[{"b":[{"n":1}]},{"c":[{"n":2}]}],"s":"{{\n"}`
	const src = "# {{\na \"b\" { n = 1 } // [\na \"c\" { n = 2 }\ns = <<EOF\n{{\nEOF\n"
	for _, src := range []string{
		src,
		"\ufeff" + src,
		strings.ReplaceAll(src, "\n", "\r"),
		strings.ReplaceAll(src, "\n", "\r\n"),
		strings.Replace(src, "\n", "\r", 1),
		`{"a": {"b": {"n": 1}, "c": {"n": 2}}, "s": "{{\n"}`,
	} {
		values, _, err := hclfile.Decode([]byte(src))
		if got, _ := json.Marshal(values); err != nil || string(got) != want {
			t.Errorf("Decode(%q) = %s, %v, want %s", src, got, err, want)
		}
	}
}

func TestParseErrors(t *testing.T) {
	const tooDeep = "line 1: blocks and lists are nested more than 64 deep"
	for _, tt := range []struct{ src, want string }{
		{strings.Repeat("a {", 64) + strings.Repeat("}", 64), "<nil>"},
		{strings.Repeat("a {", 65) + strings.Repeat("}", 65), tooDeep},
		{"a = " + strings.Repeat("[", 20000), tooDeep},
		{strings.Repeat("a ", 20000) + "{}", tooDeep},
		{strings.Repeat("a b c {", 22), tooDeep},
		{strings.Repeat(`{"a":`, 20000), tooDeep},
		{strings.Repeat("a { b { c = [ } }", 100), `line 1: unexpected "}"`},
		{"a = 1\rb = # none", `line 2: missing value after "="`},
		{"a { b = } }", `line 1: missing value after "="`},
		{`{"a": 1,`, `line 1: "{" is not closed`},
		{`a = "\777"`, `line 1: invalid value "\777"`},
		{"a = 99999999999999999999", "line 1: invalid value 99999999999999999999"},
		{"# a\u2028b = 1", "line 1: a Unicode line separator does not end a comment: use LF or CRLF line ends"},
	} {
		if _, err := hclfile.Parse([]byte(tt.src)); fmt.Sprint(err) != tt.want {
			t.Errorf("Parse(%.40q): error = %v, want %s", tt.src, err, tt.want)
		}
	}
}

func FuzzDecode(f *testing.F) {
	for _, src := range []string{`a "b" { c = [1, {d = 2}] }`, `{"a": [null]}`, "a = 1\na {}", "a {}\na = [1]", `{"\0`} {
		f.Add([]byte(src))
	}
	f.Fuzz(func(t *testing.T, src []byte) {
		if _, file, err := hclfile.Decode(src); (file == nil) == (err == nil) {
			t.Errorf("Decode(%q) = %v, %v, want either a file or an error", src, file, err)
		}
	})
}
