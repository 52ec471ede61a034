package steps

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"

	"tribune/internal/text"
	"tribune/scenarios/model/dnsmodel"
	"tribune/scenarios/model/jsondiff"
	"tribune/scenarios/spec"
)

// Describe describes a step in one line.
func Describe(s spec.Step) string {
	var words []string
	add := func(format, value string) {
		if value != "" {
			words = append(words, fmt.Sprintf(format, value))
		}
	}
	add("%s", jsondiff.Abbreviate(s.HTTP)+s.Do)
	add("DNS %s", s.DNS)
	add("watch %s", s.Watch)
	add("the service %s answers "+s.Answer, s.Serve)
	if s.Wait.Duration != 0 {
		add("wait %s", s.Wait.String())
	}
	add("at %s", s.At)
	if s.By.Duration != 0 {
		add("by %s", s.By.String())
	}
	add("with the token %s", s.Token)
	add("with the header %#q", s.Header)
	add("with restarts of %s", s.Interrupt)
	switch s.Cut {
	case Lost:
		words = append(words, "with a lost response")
	case LostAtLeader:
		words = append(words, "with a lost response of the leader")
	default:
		add("with %s cut off", s.Cut)
	}
	add("with %s:", s.File)
	if !hasSnapshot(s) {
		add("%#q", jsondiff.Abbreviate(s.Body))
	}
	return oneLine(strings.Join(words, " "))
}

func oneLine(text string) string { return strings.ReplaceAll(text, "\n", " ") }

// hasSnapshot reports whether the body of a step is an archive, which no line can show.
func hasSnapshot(s spec.Step) bool {
	return LineOf(s).Is(http.MethodPut, SnapshotPath) && !utf8.ValidString(s.Body)
}

// Shell returns a step as a line for the shell, on a machine that knows the agents by name. Its variables must be
// expanded, and At resolved. A step that no command stands for is a comment.
func Shell(s spec.Step, managementSecret string) string {
	switch {
	case s.DNS != "":
		words := append([]string{"dig", "@" + s.At, "-p", "8600"}, strings.Fields(s.DNS)...)
		comment := ""
		if i := slices.IndexFunc(words, func(w string) bool { return strings.HasPrefix(w, dnsmodel.TroubleOption) }); i >= 0 {
			comment = " # " + words[i]
			words = slices.Delete(words, i, i+1)
		}
		if !strings.Contains(s.DNS, "+bufsize") {
			words = append(words, "+noedns")
		}
		return quote(words...) + comment
	case s.Wait.Duration > 0:
		return fmt.Sprint("sleep ", s.Wait.Seconds())
	case s.HTTP == "":
		return "# " + Describe(s)
	}
	line := LineOf(s)
	input, words := "", []string{"curl", "-X", line.Method, line.address(s.At)}
	if strings.ContainsAny(line.Target(), "[]{}") {
		words = append(words, "--globoff")
	}
	if token := cmp.Or(s.Token, managementSecret, NoToken); token != NoToken {
		words = append(words, "-H", "X-Consul-Token: "+token)
	}
	if s.Header != "" {
		words = append(words, "-H", s.Header)
	}
	switch {
	case line.Is(http.MethodGet, SnapshotPath):
		words = append(words, "-o", "saved.snap")
	case hasSnapshot(s):
		words = append(words, "--data-binary", "@saved.snap")
	case !utf8.ValidString(s.Body) || strings.ContainsFunc(s.Body, func(r rune) bool { return r < ' ' }):
		var octal strings.Builder
		for _, b := range []byte(s.Body) {
			fmt.Fprintf(&octal, `\%03o`, b)
		}
		input, words = quote("printf", octal.String())+" | ", append(words, "--data-binary", "@-")
	case s.Body != "":
		words = append(words, "--data-raw", s.Body)
	}
	return input + quote(words...)
}

func quote(words ...string) string {
	for i, word := range words {
		words[i] = text.ShellQuote(word)
	}
	return strings.Join(words, " ")
}
