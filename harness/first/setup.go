package first

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"tribune/sim/launch"
)

// A command is a command line of the go command, without the word go.
type command []string

func (c command) String() string {
	words := []string{"go"}
	for _, arg := range c {
		words = append(words, quote(arg))
	}
	return strings.Join(words, " ")
}

// setUp prepares the go.mod of the test, as far as this command does so. It returns the text that tells the user the rest,
// and how to run the test. m is the program's module.
func (p Program) setUp(m module, layout Layout) string {
	sources, sourcesErr := launch.Sources()
	if sourcesErr != nil {
		sources = "DIR" // a placeholder for the path of a clone
	}
	edit := command{"mod", "edit", "-require", "tribune@v0.0.0", "-replace", "tribune=" + sources}
	tidy := command{"mod", "tidy"}
	if !p.Consul {
		steps := []command{edit, tidy, {"test", "-v", "-run", "^TestFaults$", "."}}
		if _, err := launch.ImportPath(p.Dir); err != nil {
			steps = slices.Insert(steps, 0, command{"mod", "init", "example.com/mine"})
		}
		return p.describe(steps)
	}

	if layout == SameModule && m.hasTribune() { // from a source that the user has chosen
		edit = command{"mod", "edit"}
		sourcesErr = nil
	}
	// The first run also builds the agent, which may take longer than the default timeout.
	test := command{"test", "-v", "-timeout", "30m", "-run", "^TestFaults$", "."}
	steps := []command{append(edit, "-tool", agentPackage), tidy, test}
	if layout == SameModule && m.Module.Path == "tribune" {
		return p.describe([]command{test})
	}
	for sourcesErr == nil && len(steps) > 1 {
		if _, err := runGo(p.Dir, steps[0]...); err != nil {
			return fmt.Sprintf("%s\nThe first of these go commands has failed just now:\n%v\n", p.describe(steps), err)
		}
		steps = steps[1:]
	}
	return p.describe(steps)
}

// describe formats commands that run in the test's directory.
func (p Program) describe(steps []command) string {
	var b strings.Builder
	if p.Dir != "." {
		fmt.Fprintf(&b, "    cd %s\n", quote(p.Dir))
	}
	for _, step := range steps {
		fmt.Fprintf(&b, "    %v\n", step)
	}
	return b.String()
}

// quote quotes an argument for the shell, if necessary.
func quote(arg string) string {
	special := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("/._-@+=", r)
	}
	if !strings.ContainsFunc(arg, special) {
		return arg
	}
	return "'" + strings.ReplaceAll(arg, "'", `'\''`) + "'"
}
