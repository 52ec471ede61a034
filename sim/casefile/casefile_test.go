package casefile_test

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"tribune/sim/casefile"
)

// file has fields like those of scenario and case files.
type file struct {
	Name   string              `yaml:"name"`
	Wait   casefile.Duration   `yaml:"wait"`
	Count  int                 `yaml:"count"`
	Seed   uint64              `yaml:"seed"`
	Ratio  float64             `yaml:"ratio"`
	Lost   float64             `yaml:"lost" takes:"share"`
	Limit  casefile.Duration   `yaml:"limit" takes:"positive"`
	Loud   bool                `yaml:"loud"`
	Labels []string            `yaml:"labels"`
	Pair   [2]float64          `yaml:"pair"`
	Pause  []casefile.Duration `yaml:"pause"`
	Mix    map[string]int      `yaml:"mix"`
	One    fault               `yaml:"one"`
	Many   []fault             `yaml:"many"`
	Inline `yaml:",inline"`
}

type fault struct {
	Kind string            `yaml:"kind" takes:"word" example:"kill"`
	At   casefile.Duration `yaml:"at" example:"10s"`
}

type Inline struct {
	Last string `yaml:"last"`
}

func defaults() file {
	return file{Name: "usual", Wait: casefile.Duration{Duration: time.Second}, Count: 3, One: fault{Kind: "plain"}}
}

// text generates ordinary strings, and strings that YAML may read as another type.
var text = rapid.OneOf(
	rapid.StringMatching(`[a-z][a-z-]{0,8}`),
	rapid.SampledFrom([]string{
		"", "~", "null", "Null", "true", "True", "yes", "no", "on", "off", "1", "-1", "0x10", "1e3", ".5", ".inf", ".nan",
		"NaN", "=", "<<", "---", "...", "a: b", "a #b", "- a", "'", `"`, "\\", "a\nb", " a", "a ", "é", "%", "@a",
		"2001-01-01", "1_000", "0o7", "+1", "1:30",
	}),
	rapid.String(),
)

func genFault(t *rapid.T) fault {
	return fault{strings.ToLower(text.Draw(t, "kind")), genDuration(t)}
}

func genDuration(t *rapid.T) casefile.Duration {
	return casefile.Duration{Duration: time.Duration(rapid.Int64Range(-1e13, 1e13).Draw(t, "time"))}
}

func genFile(t *rapid.T) file {
	return file{
		Name: text.Draw(t, "name"), Wait: genDuration(t), Count: rapid.Int().Draw(t, "count"),
		Seed:  rapid.Uint64().Draw(t, "seed"),
		Ratio: rapid.Float64Range(-1e9, 1e9).Draw(t, "ratio"), Loud: rapid.Bool().Draw(t, "loud"),
		Labels: rapid.SliceOfN(text, 0, 3).Draw(t, "labels"),
		Pause:  rapid.SliceOfN(rapid.Custom(genDuration), 0, 3).Draw(t, "pause"),
		Mix:    rapid.MapOfN(rapid.StringMatching(`[a-z][a-z-]{0,5}`), rapid.IntRange(-5, 5), 0, 3).Draw(t, "mix"),
		Pair:   [2]float64{rapid.Float64Range(0, 2).Draw(t, "low"), rapid.Float64Range(0, 2).Draw(t, "high")},
		One:    genFault(t), Many: rapid.SliceOfN(rapid.Custom(genFault), 0, 3).Draw(t, "many"),
		Inline: Inline{text.Draw(t, "last")},
	}
}

func TestWriteReadRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := genFile(t)
		written := casefile.Write(want, defaults(), "What this is,\nin two lines.")
		got := defaults()
		if _, err := casefile.Read("x.yaml", written, &got); err != nil && len(strings.TrimSpace(string(written))) > 0 {
			t.Fatalf("Read() of the written file: %v\n%s", err, written)
		}
		if d := cmp.Diff(want, got, cmpopts.EquateEmpty()); d != "" {
			t.Fatalf("Read(Write(v)) mismatch (-want +got):\n%s\nfile:\n%s", d, written)
		}
	})
}

func TestWriteOmitsDefaults(t *testing.T) {
	value := defaults()
	value.Wait.Duration = 90 * time.Minute
	value.One.At.Duration = 5 * time.Second
	value.Many = []fault{{Kind: "kill"}, {At: casefile.Duration{Duration: time.Millisecond}}}
	const want = "# Why.\nwait: 1h30m\none: {at: 5s}\nmany:\n  - {kind: kill}\n  - {at: 1ms}\n"
	if got := string(casefile.Write(value, defaults(), "Why.")); got != want {
		t.Errorf("Write() =\n%s\nwant:\n%s", got, want)
	}
}

func TestInvalidFiles(t *testing.T) {
	const (
		top   = " (valid here: name, wait, count, seed, ratio, lost, limit, loud, labels, pair, pause, mix, one, many, last)"
		inner = " (valid here: kind, at)"
	)
	for text, want := range map[string]string{
		"name: a\nwiat: 5s\n":        `f.yaml:2: unknown key "wiat"; did you mean "wait"?` + top,
		"name: a\n\none: {knd: x}\n": `f.yaml:3: unknown key "knd"; did you mean "kind"?` + inner,
		"at: 1s\n":                   `f.yaml:1: the key "at" does not belong here, but in one or many` + top,
		"one: {wait: 1s}\n":          `f.yaml:1: the key "wait" belongs at the top level of the file` + inner,
		"```yaml\nname: a\n":         "f.yaml:1: ``` is a Markdown code fence; remove this line",
		"frobnicate: 1\n":            `f.yaml:1: unknown key "frobnicate"` + top,
		"name: a\nName: b\n":         `f.yaml:2: the key "name" is given twice, first in line 1`,
		"name: a\nname: b\n":         `f.yaml:2: the key "name" is given twice, first in line 1`,
		"name: a\nwait: 5\n":         `f.yaml:2: wait takes a duration with a unit, such as 300ms, 10s or 5m, not "5"`,
		"many:\n  - {at: soon}\n":    `f.yaml:2: at takes a duration with a unit, such as 300ms, 10s or 5m, not "soon"`,
		"pause: [1s,\n  2]\n": `f.yaml:2: an entry of pause takes a duration with a unit, such as 300ms, 10s or ` +
			`5m, not "2"`,
		"wait: [1s]\n": `f.yaml:1: wait takes a duration with a unit, such as 300ms, 10s or 5m, not a list`,
		"limit: 0s\n": `f.yaml:1: limit takes a positive duration with a unit, such as ` +
			`300ms, 10s or 5m, not "0s"`,
		"name: a\n---\n---\nname: b\n": "f.yaml:3: a second document begins here; a file has one",
		"---\n# none\n---\nname: b\n":  "f.yaml:3: a second document begins here; a file has one",
		"name: a\n---\nname: b\n":      "f.yaml:2: a second document begins here; a file has one",
		"name: a\n...\nname: b\n":      "f.yaml:3: a second document begins here; a file has one",
		"name: a\nseed: -3\n":          `f.yaml:2: seed takes a non-negative whole number, such as 3, not "-3"`,
		"count: 1e30\n":                `f.yaml:1: count takes a whole number, such as 3, not "1e30"`,
		"count: many\n":                `f.yaml:1: count takes a whole number, such as 3, not "many"`,
		"one: {at: 1s}\nloud: maybe\n": `f.yaml:2: loud takes true or false, not "maybe"`,
		"ratio: often\n":               `f.yaml:1: ratio takes a number, such as 0.5, not "often"`,
		"ratio: 5%\n":                  `f.yaml:1: ratio takes a number, such as 0.5, not "5%"`,
		"ratio: .nan\n":                `f.yaml:1: ratio takes a number, such as 0.5, not ".nan"`,
		"lost: 5 of 100\n": `f.yaml:1: lost takes a number from 0 to 1 or a percentage, such as 0.05 or ` +
			`5%, not "5 of 100"`,
		"many: kill\n": `f.yaml:1: many takes a list, such as [{kind: kill, at: 10s}], not "kill"`,
		"many: [kill]\n": `f.yaml:1: an entry of many takes keys and values, such as {kind: kill, at: ` +
			`10s}, not "kill"`,
		"one: [a]\n":       `f.yaml:1: one takes keys and values, such as {kind: kill, at: 10s}, not a list`,
		"mix: 5\n":         `f.yaml:1: mix takes keys and values, such as {word: 3}, not "5"`,
		"pair: [1]\n":      `f.yaml:1: pair takes a list of 2, such as [0.5, 0.5], not a list of 1`,
		"labels: {a: 1}\n": `f.yaml:1: labels takes a list, such as [word], not keys and values`,
		"name: {a: 1}\n":   `f.yaml:1: name takes a string, such as word, not keys and values`,
		"name: [a\n":       "f.yaml:1: a bracket is unmatched, or a comma is missing",
		"name: \"a\n":      "f.yaml:1: a quotation mark is not closed",
		"name: a: b\n": `f.yaml:1: text with a colon and a space in it needs quotation marks, such as ` +
			`about: "first: a partition"`,
		"one:\n\tkind: a\n": "f.yaml:2: there is a tab in the indentation; YAML takes spaces",
		"one: &a {<<: *a}\n": "f.yaml:1: lists and maps are nested more than 50 deep here, or the file expands to " +
			"more than 100000 values",
		aliasBomb(): "f.yaml:1: lists and maps are nested more than 50 deep here, or the file expands to " +
			"more than 100000 values",
		"name: *a\n": "f.yaml:1: no anchor is called &a",
		"- name\n": "f.yaml:1: a file takes keys and values, such as {name: word, wait: 10s}, not " +
			"a list",
		strings.Repeat("-\n", 99): "f.yaml:1: a file takes keys and values, such as {name: word, wait: 10s}, not a list",
		"just words\n": `f.yaml:1: a file takes keys and values, such as {name: word, wait: 10s}, not ` +
			`"just words"`,
		"# nothing but this\n":         "f.yaml: there are only comments or document markers in it",
		"":                             "f.yaml: it is empty",
		"\r\n \r\n":                    "f.yaml: it is empty",
		"name: a\nlabels: [caf\xe9]\n": `f.yaml:2: "labels: [caf�]" is not UTF-8; save the file as UTF-8`,
		"name: a\x00\n": "f.yaml:1: there is a NUL character, as in a binary file; save the file as " +
			"UTF-8 text",
		"name: " + strings.Repeat("[", 99): "f.yaml:1: lists and maps are nested more than 50 deep here",
		strings.Repeat("- ", 99):           "f.yaml:1: lists and maps are nested more than 50 deep here",
		strings.Repeat("#", 256<<10+1):     "f.yaml: it has 262145 bytes; the limit is 262144",
	} {
		got := defaults()
		if _, err := casefile.Read("f.yaml", []byte(text), &got); err == nil || err.Error() != want {
			t.Errorf("Read(%.60q) = %v\nwant %s", text, err, want)
		}
	}
}

// aliasBomb returns a file whose aliases expand to more than 2^40 empty maps.
func aliasBomb() string {
	var b strings.Builder
	b.WriteString("many: [&a0 {}")
	for i := range 40 {
		fmt.Fprintf(&b, ", &a%d {<<: [*a%d, *a%d]}", i+1, i, i)
	}
	return b.String() + "]\n"
}

// TestRead reads files in the encodings and spellings that people use.
func TestRead(t *testing.T) {
	plain := "# a café\nname: a café\nwait: 10s\nloud: true\nlost: 0.05\none: {kind: kill}\nmix: {get: 1}\n"
	for name, text := range map[string]string{
		"byte order mark":       "\ufeff" + plain,
		"UTF-16, little endian": utf16Text("\ufeff"+plain, binary.LittleEndian),
		"UTF-16, big endian":    utf16Text("\ufeff"+plain, binary.BigEndian),
		"Windows line endings":  strings.ReplaceAll(plain, "\n", "\r\n"),
		"old Mac line endings":  strings.ReplaceAll(plain, "\n", "\r"),
		"no-break spaces":       strings.ReplaceAll(plain, " ", "\u00a0"),
		"typographic quotes": strings.NewReplacer("a café\nwait", "“a café”\nwait", "kill", "’kill’").
			Replace(plain),
		"other letter case": strings.NewReplacer("name:", "Name:", "kind: kill", "KIND: Kill", "get", "GET").
			Replace(plain),
		"other spellings": strings.NewReplacer("10s", "10 S", "true", "Yes", "0.05", "5%", "{get: 1}", `{get: "1"}`).
			Replace(plain),
		"a directive":      "%YAML 1.2\n---\n" + plain,
		"empty documents":  plain + "---\n---\n",
		"document markers": "---\n" + plain + "...\n# the end\n",
		"anchors and merge keys": "one: &one {kind: kill}\n" +
			strings.Replace(plain, "one: {kind: kill}\n", "many: [{<<: *one, at: 1s}]\n", 1),
		"keys without a value": plain + "many:\npair:\n",
	} {
		want, got := defaults(), defaults()
		want.Name = "a café"
		want.Loud = true
		want.Lost = 0.05
		want.One.Kind = "kill"
		want.Mix = map[string]int{"get": 1}
		want.Wait.Duration = 10 * time.Second
		if strings.HasPrefix(name, "anchors") {
			want.Many = []fault{{Kind: "kill", At: casefile.Duration{Duration: time.Second}}}
		}
		if _, err := casefile.Read("f.yaml", []byte(text), &got); err != nil {
			t.Errorf("Read(%s) failed: %v", name, err)
		} else if d := cmp.Diff(want, got); d != "" {
			t.Errorf("Read(%s) mismatch (-want +got):\n%s", name, d)
		}
	}
}

func TestAliasPrefersPrecedingAnchor(t *testing.T) {
	for text, want := range map[string][]string{
		"labels: [&x a, *x, &x b, *x]\n":         {"a", "a", "b", "b"},
		"name: &x a\nlabels: [*x]\nlast: &x b\n": {"a"},
		"labels: [*x]\nlast: &x b\n":             {"b"},
	} {
		var got file
		if _, err := casefile.Read("f.yaml", []byte(text), &got); err != nil || !cmp.Equal(got.Labels, want) {
			t.Errorf("Read(%q): labels = %q, %v; want %q", text, got.Labels, err, want)
		}
	}
}

func utf16Text(s string, order binary.AppendByteOrder) string {
	var b []byte
	for _, unit := range utf16.Encode([]rune(s)) {
		b = order.AppendUint16(b, unit)
	}
	return string(b)
}

func TestLinesOfPaths(t *testing.T) {
	got := defaults()
	lines, err := casefile.Read("f.yaml", []byte("Name: a\nmany:\n  - kind: kill\n    at: 1s\n  - {kind: pause}\n"), &got)
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]int{
		"name": 1, "many[0].at": 4, "many[1].kind": 5, "many[1].at": 5, "many[7]": 3, "wait": 0,
	} {
		if got := lines.Of(path); got != want {
			t.Errorf("Of(%q) = %d, want %d", path, got, want)
		}
	}
}

// FuzzRead checks that every error is one line that begins with the file's name.
// Go's fuzzing engine itself reports an input that takes ten seconds.
func FuzzRead(f *testing.F) {
	for _, seed := range []string{
		"name: a\nwait: 5s\nmany:\n  - {kind: kill}\n", "one: {at: 5}\n", "a: &a [*a]\nmany: *a\n",
		"a: &a {<<: *a}\n<<: *a\n",
		"\xff\xfen\x00", "? - a\n: !x &y |\n", "<<: [*a, 1]\n", "name: 'a\n", "%YAML 1.2\n---\n", "“name”: a\n\t- b",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		got := defaults()
		_, err := casefile.Read("f.yaml", text, &got)
		if err != nil && (!strings.HasPrefix(err.Error(), "f.yaml:") || strings.Contains(err.Error(), "\n")) {
			t.Errorf("Read(%q) = %q, want a one-line error that begins with f.yaml:", text, err)
		}
	})
}
