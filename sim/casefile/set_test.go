package casefile_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"tribune/sim/casefile"
)

func readWith(text, key, value string) (file, error) {
	f := defaults()
	_, err := casefile.ReadWith("f.yaml", []byte(text), &f, []casefile.Setting{{Key: key, Value: value}})
	return f, err
}

func TestSettingEqualsEditedFile(t *testing.T) {
	for _, tt := range []struct{ text, key, value, edited string }{
		{"count: 1", "count", "2", "count: 2"},
		{"Count: 1", "COUNT", "2", "count: 2"},
		{"count: 1", "one.at", "3s", "count: 1\none: {at: 3s}"},
		{"one:", "one.at", "3s", "one: {at: 3s}"},
		{"one: {kind: a}", "one", "{at: 3s}", "one: {at: 3s}"},
		{"lost: 0.5", "lost", "5%", "lost: 0.05"},
		{"count: 1", "count", "null", "count:"},
		{"mix: {a: 1, b: 2}", "mix.a", "3", "mix: {a: 3, b: 2}"},
		{"labels: [a, b]", "labels.1", "c", "labels: [a, c]"},
		{"labels: a", "labels[+]", "b", "labels: [a, b]"},
		{"count: 1", "many[+].kind", "b", "count: 1\nmany: [{kind: b}]"},
		{"many: [&x {kind: a}, *x]", "many[0].at", "1s", "many: [{kind: a, at: 1s}, {kind: a}]"},
		{"many: [&x {kind: a}, *x]", "many[1].at", "1s", "many: [{kind: a}, {kind: a, at: 1s}]"},
		{"many: [&x {kind: a}, {<<: *x}]", "many[1].kind", "b", "many: [{kind: a}, {kind: b}]"},
	} {
		want := defaults()
		if _, err := casefile.Read("f.yaml", []byte(tt.edited), &want); err != nil {
			t.Fatal(err)
		}
		got, err := readWith(tt.text, tt.key, tt.value)
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Errorf("ReadWith(%q, %s=%s): error %v, (-want +got):\n%s", tt.text, tt.key, tt.value, err, diff)
		}
	}
}

func TestInvalidSettings(t *testing.T) {
	for _, tt := range []struct{ key, value, want string }{
		{"cuont", "1", `f.yaml: unknown key "cuont"; did you mean "count"?`},
		{"count", "many", "f.yaml: count takes"},
		{"count", "[1", "f.yaml: the value of count: a bracket"},
		{"count", "", "it is empty"},
		{"count.x", "1", `has no key "x"`},
		{"one..at", "1s", "is not a key"},
		{"many[1].at", "1s", "from [0] to [0], not [1]"},
		{"many.at", "1s", "from [0] to [0], not at"},
		{"labels[0]", "a", "[+] adds one"},
	} {
		_, err := readWith("count: 1\nmany: [{kind: a}]", tt.key, tt.value)
		if err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("ReadWith(%s=%s) = %v, want an error with %q", tt.key, tt.value, err, tt.want)
		}
	}
}

func FuzzSetting(f *testing.F) {
	f.Add("many[+]", "{kind: *x, at: !!str }")
	f.Add("many.-1", "&y [*y]")
	f.Add("mix.<<", "? a")
	f.Fuzz(func(t *testing.T, key, value string) {
		_, err := readWith("many: [&x {kind: a}, *x]", key, value)
		if err != nil && !strings.HasPrefix(err.Error(), "f.yaml:") {
			t.Errorf("ReadWith(%q=%q) = %v, want no error, or one that names the file", key, value, err)
		}
	})
}
