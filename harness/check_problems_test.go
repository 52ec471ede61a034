package harness

import "testing"

func TestSignatureIsEmptyOnlyWithoutAProblem(t *testing.T) {
	for problem, want := range map[string]string{
		"": "", "3: jobs lost": "a problem", "7": "a problem", ": x": "a problem", "lost 12 jobs: 3, 4": "lost  jobs",
	} {
		if got := signature(problem); got != want {
			t.Errorf("signature(%q) = %q, want %q", problem, got, want)
		}
	}
}

func TestStackOfAPanic(t *testing.T) {
	const panics = "tribune: node a panics: x\nmain.f()\ntribune: node b panics: y\n"
	for stderr, want := range map[string]string{
		panics:                                 "a panics: x\nmain.f()",
		"tribune: busy loop\n" + panics:        "a panics: x\nmain.f()",
		"tribune: node b panics: z\n" + panics: "a panics: x\nmain.f()",
		"other output":                         "other output",
	} {
		if got := (&Result{Said: stderr}).stackOf("a", "x"); got != want {
			t.Errorf("stackOf(a, x) with the standard error %q = %q, want %q", stderr, got, want)
		}
	}
}
