package kernel

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// TestDocsListWhatIsNotSimulated checks that docs/reference/kernel.md names, in the right section, each flag in
// flagArguments that is not simulated, and each socket option in options that is not refused.
func TestDocsListWhatIsNotSimulated(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/kernel.md")
	if err != nil {
		t.Fatal(err)
	}
	headings := map[support]string{
		simulated: "Sockets", noEffect: "Accepted without an effect",
		unavailable: "Reported as unsupported", refused: "Refused",
	}
	check := func(name string, s support) {
		_, section, _ := strings.Cut(string(page), "\n## "+headings[s]+"\n")
		section, _, _ = strings.Cut(section, "\n## ")
		if !regexp.MustCompile(`\b` + name + `\b`).MatchString(section) {
			t.Errorf("section %q of docs/reference/kernel.md does not mention %s, want it listed there", headings[s], name)
		}
	}
	for _, a := range flagArguments {
		for i := 0; a != nil && i < len(a.flags); i++ {
			if f := a.flags[i]; f.support != simulated {
				check(f.name, f.support)
			}
		}
	}
	for _, o := range options {
		if o.support != refused {
			check(o.name, o.support)
		}
	}
}

// TestFlagsOfCallDoNotOverlap also checks that each call with flags has a handler.
func TestFlagsOfCallDoNotOverlap(t *testing.T) {
	for number, a := range flagArguments {
		if a == nil {
			continue
		}
		if handlers[number] == nil {
			t.Errorf("handlers[%d] = nil, want a handler for each call in flagArguments", number)
		}
		var seen uintptr
		for _, f := range a.flags {
			if f.bits == 0 || seen&f.bits != 0 {
				t.Errorf("%s of system call %d is %#x, want nonzero bits disjoint from %#x",
					f.name, number, f.bits, seen)
			}
			seen |= f.bits
		}
	}
}
