package commands

import (
	"strings"
	"testing"
)

func TestFocus(t *testing.T) {
	t.Chdir(t.TempDir()) // explore first checks that it can write its reports there
	for _, c := range []struct {
		args, want string
		fails      bool
	}{
		{"explain -seed 1 storm", "Its focus is api: ", false},
		{"explain -seed 40 storm", "Its focus is broad: ", false},
		{"explain -seed 5 -focus locks storm", "Its focus is locks: ", false},
		{"explain -seed 1 -duration 20s storm", "Its focus is broad: ", false},
		{"explain -focus lokcs storm", `did you mean "locks"`, true},
		{"run -focus locks -duration 20s storm", "the focus locks chooses the duration", true},
		{"explore -focus locks partition", "-focus is for storms", true},
		{"shrink -focus none storm", `"none" is not one of each, broad, api,`, true},
		{"campaign -focus locks -test x TestX", "give -test or -focus", true},
	} {
		stdout, stderr, status := simctl(strings.Fields(c.args)...)
		if !strings.Contains(stdout+stderr, c.want) || (status != 0) != c.fails {
			t.Errorf("simctl %s: status %d, output\n%s%swant failure = %t and %q", c.args, status, stdout, stderr,
				c.fails, c.want)
		}
	}
}
