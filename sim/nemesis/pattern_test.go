package nemesis

import (
	"slices"
	"testing"
)

func TestTextPatternMatchesLikeRegexp(t *testing.T) {
	for _, test := range []struct{ expr, literal, matching string }{
		{`^INFO elected`, "INFO elected", "INFO elected term=2"},
		{`^WARN refused .*from=(?P<peer>\S+)`, "WARN refused ", "WARN refused a vote from=s1"},
		{`a.(longest)`, "longest", "a longest"},
		{`^(exit|panic)`, "", "panic: nil map"},
		{`votes?`, "vote", "vote"},
		{`(optional)?x`, "x", "x"},
		{`(?i)leader`, "", "Leader"},
		{`bad \x{FFFD} byte`, "bad ", "bad \xff byte"},
	} {
		p := newTextPattern(test.expr)
		if p.literal != test.literal {
			t.Errorf("newTextPattern(%q).literal = %q, want %q", test.expr, p.literal, test.literal)
		}
		want := p.expr.FindStringSubmatch(test.matching)
		if got := p.find(test.matching); got == nil || !slices.Equal(got, want) {
			t.Errorf("newTextPattern(%q).find(%q) = %q, want the match %q", test.expr, test.matching, got, want)
		}
		const other = "nothing of the kind"
		if got := p.find(other); got != nil {
			t.Errorf("newTextPattern(%q).find(%q) = %q, want nil", test.expr, other, got)
		}
	}
}
