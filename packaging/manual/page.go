package main

import (
	"fmt"
	"strings"
)

// page returns a command's manual page, section 1, for man(7).
func (c command) page(version, date string) string {
	var b strings.Builder
	title := strings.Join(c.words, "-")
	fmt.Fprintf(&b, ".TH %s 1 %s %s\n.nh\n.ad l\n", quote(strings.ToUpper(title)), quote(date), quote("Tribune "+version))
	fmt.Fprintf(&b, ".SH NAME\n%s \\- %s\n", escape(title), escape(c.summary))
	fmt.Fprintf(&b, ".SH SYNOPSIS\n.B %s\n%s\n", escape(c.name()), escape(c.usage))
	if c.text = strings.TrimSpace(c.text); c.text != "" {
		fmt.Fprintf(&b, ".SH DESCRIPTION\n%s", body(c.text))
	}
	if len(c.subcommands) > 0 {
		b.WriteString(".SH COMMANDS\n")
	}
	for _, sub := range c.subcommands {
		fmt.Fprintf(&b, ".TP\n.BR %s (1)\n%s\n", escape(strings.Join(sub.words, "-")), escape(sub.summary))
	}
	if len(c.options) > 0 {
		b.WriteString(".SH OPTIONS\n")
	}
	for _, o := range c.options {
		fmt.Fprintf(&b, ".TP\n\\fB%s\\fR", escape(o.name))
		if o.value != "" {
			fmt.Fprintf(&b, " \\fI%s\\fR", escape(o.value))
		}
		fmt.Fprintf(&b, "\n%s\n", escape(o.description))
	}
	if files := programs[c.name()].files; files != nil {
		b.WriteString(".SH FILES\n")
		for _, f := range files {
			fmt.Fprintf(&b, ".TP\n.I %s\n%s\n", escape(f[0]), escape(f[1]))
		}
	}
	b.WriteString(".SH SEE ALSO\n")
	if len(c.words) > 1 {
		fmt.Fprintf(&b, ".BR %s (1),\n", escape(strings.Join(c.words[:len(c.words)-1], "-")))
	}
	b.WriteString("the documentation in\n.I /usr/share/doc/tribune\n")
	return b.String()
}

// body converts a description to roff. It preserves paragraphs and the line breaks of indented text.
func body(text string) string {
	var b strings.Builder
	verbatim := false
	for line := range strings.Lines(text + "\n") {
		line = strings.TrimRight(line, "\n")
		if indented := strings.HasPrefix(line, " "); indented != verbatim && line != "" {
			verbatim = indented
			b.WriteString(map[bool]string{true: ".nf\n", false: ".fi\n"}[indented])
		}
		if line == "" {
			line = ".PP"
		} else {
			line = escape(line)
		}
		b.WriteString(line + "\n")
	}
	if verbatim {
		b.WriteString(".fi\n")
	}
	return b.String()
}

// escape makes roff print text unchanged.
func escape(text string) string {
	text = strings.NewReplacer(`\`, `\e`, `-`, `\-`, "`", `\(ga`, `'`, `\(aq`, `^`, `\(ha`, `~`, `\(ti`).Replace(text)
	if strings.HasPrefix(text, ".") {
		return `\&` + text
	}
	return text
}

// quote makes text one argument of a roff macro.
func quote(text string) string { return `"` + strings.ReplaceAll(escape(text), `"`, `\(dq`) + `"` }
