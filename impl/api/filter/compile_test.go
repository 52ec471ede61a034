package filter_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/hashicorp/go-bexpr"
	"pgregory.net/rapid"

	"tribune/impl/api/filter"
)

func matches(expression string, c config) (bool, error) {
	keep, err := filter.By[config](expression)
	if err != nil {
		return false, err
	}
	kept, err := keep([]config{c})
	return len(kept) == 1, err
}

func TestQuotedTextIsComparedAsWritten(t *testing.T) {
	texts := []string{"/metrics", "metrics", "/a/b", "a/b", "a.b", "/a~1b", "/", "", `a"b\`, "x) or (y", "/é"}
	for _, format := range []string{
		"Name == %q", "Name == `%s`", "not Items.Name != %q", "%q in Items.Tags", "Labels contains %q",
		"Labels[%q] == v", "any Items as i { i.Name == %q }",
	} {
		for _, stored := range texts {
			c := config{Name: stored, Items: []item{{stored, []string{stored}}}, Labels: map[string]string{stored: "v"}}
			for _, text := range texts {
				expression := fmt.Sprintf(format, text)
				if got, err := matches(expression, c); err != nil || got != (text == stored) {
					t.Errorf("filter %s on %q = %t, %v; want %t", expression, stored, got, err, text == stored)
				}
			}
		}
	}
}

func TestLargeAndUnusualExpressions(t *testing.T) {
	nested := func(open, close string, n int) string {
		return strings.Repeat(open, n) + "Name == a" + strings.Repeat(close, n)
	}
	for _, tt := range []struct{ expression, want string }{
		{nested("Items.Name == x and ", "", 10000), "true"},
		{nested("(Items.Name == y or ", ")", 1000), "true"},
		{nested("any Items as i {", "}", 3), "true"},
		{`Owner is nil and Owner.Name == "" and Items.7.Name != x and all not in Items.Tags`, "true"},
		{nested("Items.Name == x and ", "", 40000), "the limit is 262144"},
		{nested("(", ")", 1001), "nested more than 1000 deep"},
		{nested("not ", "", 1001), "nested more than 1000 deep"},
		{nested("any Items as i {", "}", 4), "nested more than 3 deep"},
		{"Name matches `" + strings.Repeat("a{1000}", 400) + "`", "expand to more than"},
		{"Items['a'] == x", "no match found"},
		{"Name ==", `1:8 (7): no match found, expected: "-", "0", `},
		{"(Name == a\n b", `2:2 (12): no match found, expected: ")"`},
	} {
		got := fmt.Sprint(matches(tt.expression, config{Name: "a", Items: []item{{Name: "x"}}}))
		if !strings.Contains(got, tt.want) {
			t.Errorf("filter %.60s = %s, want it to contain %s", tt.expression, got, tt.want)
		}
	}
}

func TestAgreesWithBexpr(t *testing.T) {
	word := rapid.SampledFrom([]string{"a", "b", "ab", ""})
	formats := rapid.SampledFrom([]string{
		"Name==%q", "Labels.a != %q", "%q in Owner.Tags", "%q not in Labels", "Labels.b contains %q",
		"Labels.a not matches %q", "Labels[%q] is empty", "Labels[%q] is not empty", `"/Owner/Name" == %q`,
		"Count == -1 or Name not contains %q", "Owner.Tags is nil and Name matches %q",
		"(any Labels as k { k == %q })", "(all Labels as _, v { v != %q })",
		"(any Owner.Tags as i, tag { i == 1 and tag == %q })",
	})
	var generate func(t *rapid.T, depth int) string
	generate = func(t *rapid.T, depth int) string {
		if depth == 0 {
			return fmt.Sprintf(formats.Draw(t, "match"), word.Draw(t, "value"))
		}
		join := rapid.SampledFrom([]string{"%s and %s", "%s or %s", "not %s and %s", "not (%s or %s)"})
		return fmt.Sprintf(join.Draw(t, "join"), generate(t, depth-1), generate(t, depth-1))
	}
	rapid.Check(t, func(t *rapid.T) {
		expression := generate(t, rapid.IntRange(0, 2).Draw(t, "depth"))
		reference, err := bexpr.CreateEvaluator(expression)
		if err != nil {
			t.Fatal(err)
		}
		for range 10 {
			c := config{
				Name:   word.Draw(t, "name"),
				Count:  rapid.IntRange(-1, 1).Draw(t, "count"),
				Labels: rapid.MapOfN(word, word, 0, 3).Draw(t, "labels"),
				Owner:  &item{word.Draw(t, "owner"), rapid.SliceOfN(word, 0, 3).Draw(t, "tags")},
			}
			want, wantErr := reference.Evaluate(c)
			if got, err := matches(expression, c); got != want || err != nil || wantErr != nil {
				t.Fatalf("filter %s on %+v = %t, %v; want %t, %v", expression, c, got, err, want, wantErr)
			}
		}
	})
}
