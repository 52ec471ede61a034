package main

import (
	"fmt"
	"regexp"
	"strings"
)

// command is a command as described by its help.
type command struct {
	words       []string // the program, then the names of the commands: tribune kv put
	summary     string   // from the parent's list of subcommands; for a program, from programs in main.go
	usage       string   // rest of the usage line, after the words
	text        string   // the description
	options     []option
	subcommands []command
}

func (c command) name() string { return strings.Join(c.words, " ") }

// option is a flag of Go's flag package.
type option struct {
	name        string // with its dash
	value       string // placeholder of its value, empty for a boolean flag
	description string
}

// takesFile reports whether the option's placeholder or description indicates a file or directory.
func (o option) takesFile() bool {
	return filePlaceholder.MatchString(o.value) || strings.HasPrefix(o.description, "file ") ||
		strings.HasPrefix(o.description, "directory ")
}

// takesFiles reports whether the command's usage line has a placeholder for a file or directory.
func (c command) takesFiles() bool { return filePlaceholder.MatchString(c.usage) }

var (
	filePlaceholder = regexp.MustCompile(`\b(FILE|DIR|DIRECTORY|REPORT)\b`)

	// The usage of a program or command with subcommands.
	subcommandUsage = regexp.MustCompile(`^COMMAND\b|<(sub)?command>`)
	// A row of the list of subcommands: the name, then the usage, the summary or both.
	listRow = regexp.MustCompile(`^ {2,4}([a-z][a-z0-9-]*) +(\S.*)$`)
	// The heading of a group of such rows, and the start of its first row.
	groupHeading = regexp.MustCompile(`\n[A-Z].*:\n(  [a-z])`)

	// Go's flag package prints an option in this form. Its description follows a tab, on this line or the next.
	optionRow = regexp.MustCompile(`^  (-\S+)(?: (\S+))?(?:\t(.*))?$`)
)

// read parses the help of a command and, recursively, of its subcommands. The function help runs the program
// and returns its output.
func read(help func(args ...string) (string, error), words ...string) (command, error) {
	c := command{words: words}
	output, err := help(append(words[1:len(words):len(words)], "-h")...)
	if err != nil {
		return c, fmt.Errorf("%s -h: %w", c.name(), err)
	}
	before, after, found := strings.Cut(output, "Usage: "+c.name())
	if !found {
		return c, fmt.Errorf("%s -h: no line begins with \"Usage: %s\"", c.name(), c.name())
	}
	usage, rest, _ := strings.Cut(after, "\n")
	c.usage = strings.TrimSpace(usage)
	if !subcommandUsage.MatchString(c.usage) {
		text, options, _ := cutLine(rest, "Options", "Options:")
		c.text = before + dedent(text)
		c.options, err = readOptions(options)
		return c, err
	}
	intro, list, found := cutLine(rest, "Available commands are:", "Subcommands:")
	if !found {
		intro, list = "", groupHeading.ReplaceAllString(rest, "$1")
	}
	var footer strings.Builder
	for line := range strings.Lines(list) {
		row := listRow.FindStringSubmatch(strings.TrimRight(line, "\n"))
		if row == nil {
			footer.WriteString(line)
			continue
		}
		sub, err := read(help, append(words[:len(words):len(words)], row[1])...)
		if err != nil {
			return c, err
		}
		sub.summary = strings.TrimSpace(strings.TrimPrefix(row[2], sub.usage))
		c.subcommands = append(c.subcommands, sub)
	}
	if len(c.subcommands) == 0 {
		return c, fmt.Errorf("%s -h: no commands found", c.name())
	}
	c.text = before + dedent(intro) + footer.String()
	return c, nil
}

// readOptions parses the output of flag.PrintDefaults.
func readOptions(text string) ([]option, error) {
	var all []option
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, "\n")
		if continuation, ok := strings.CutPrefix(line, "    \t"); ok && len(all) > 0 {
			last := &all[len(all)-1]
			last.description = strings.TrimSpace(last.description + " " + continuation)
			continue
		}
		if line == "" {
			continue
		}
		row := optionRow.FindStringSubmatch(line)
		if row == nil {
			return nil, fmt.Errorf("not an option: %q", line)
		}
		all = append(all, option{name: row[1], value: row[2], description: row[3]})
	}
	for i, o := range all { // drop a repeated placeholder, as in "FILE: output file"
		all[i].description = strings.TrimPrefix(o.description, o.value+": ")
	}
	return all, nil
}

// cutLine cuts text around the first line that equals one of the headings, apart from surrounding space.
func cutLine(text string, headings ...string) (before, after string, found bool) {
	offset := 0
	for line := range strings.Lines(text) {
		for _, h := range headings {
			if strings.TrimSpace(line) == h {
				return text[:offset], text[offset+len(line):], true
			}
		}
		offset += len(line)
	}
	return text, "", false
}

// dedent removes two spaces of indentation if every non-blank line has them, as in some programs' help.
func dedent(text string) string {
	for line := range strings.Lines(text) {
		if strings.TrimSpace(line) != "" && !strings.HasPrefix(line, "  ") {
			return text
		}
	}
	return strings.TrimPrefix(strings.ReplaceAll("\n"+text, "\n  ", "\n"), "\n")
}
