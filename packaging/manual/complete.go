package main

import (
	"fmt"
	"slices"
	"strings"
)

// all returns the command and all its subcommands, recursively.
func (c command) all() []command {
	all := []command{c}
	for _, sub := range c.subcommands {
		all = append(all, sub.all()...)
	}
	return all
}

// scenarioNames is a shell command that prints the scenarios known to simctl.
const scenarioNames = `simctl list 2>/dev/null | cut -d " " -f 1`

// takesScenarios reports whether to offer scenario names as the command's arguments.
func (c command) takesScenarios() bool {
	return c.words[0] == "simctl" && c.takesFiles() &&
		!slices.Contains([]string{"trace", "replay", "new", "build"}, c.words[len(c.words)-1])
}

// bash returns the completion for bash. The script uses no helpers of the bash-completion
// package, so it can also be sourced directly.
func (c command) bash() string {
	program := c.words[0]
	var names, cases strings.Builder
	for _, sub := range c.all() {
		if len(sub.words) > 1 {
			fmt.Fprintf(&names, "|%q", sub.name())
		}
		var commands, options, values, files []string
		for _, s := range sub.subcommands {
			commands = append(commands, s.words[len(s.words)-1])
		}
		for _, o := range sub.options {
			options = append(options, o.name)
			switch {
			case o.takesFile():
				files = append(files, o.name)
			case o.value != "":
				values = append(values, o.name)
			}
		}
		fmt.Fprintf(&cases, "    %q)\n        words=%q options=%q\n        values=%q files=%q\n",
			sub.name(), strings.Join(commands, " "), strings.Join(options, " "), strings.Join(values, " "),
			strings.Join(files, " "))
		if sub.takesScenarios() {
			fmt.Fprintf(&cases, "        words=$(%s)\n", scenarioNames)
		}
		if sub.takesFiles() {
			cases.WriteString("        use_files=yes\n")
		}
		cases.WriteString("        ;;\n")
	}
	return strings.NewReplacer("PROGRAM", program, "NAMES", strings.TrimPrefix(names.String(), "|"), "CASES",
		cases.String()).Replace(`# bash completion for PROGRAM, generated from its help

_PROGRAM() {
    local current=${COMP_WORDS[COMP_CWORD]} previous=${COMP_WORDS[COMP_CWORD-1]}
    local command=PROGRAM word words= options= values= files= use_files=
    for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
        case "$command $word" in
        NAMES) command="$command $word" ;;
        esac
    done
    case $command in
CASES    esac
    COMPREPLY=()
    if [[ " $values " == *" $previous "* ]]; then
        return
    elif [[ " $files " == *" $previous "* ]]; then
        words= use_files=yes
    elif [[ $current == -* ]]; then
        words=$options use_files=
    fi
    local IFS=$'\n'
    COMPREPLY=($(compgen -W "${words// /$IFS}" -- "$current"))
    if [[ $use_files ]]; then
        compopt -o filenames
        COMPREPLY+=($(compgen -f -- "$current"))
    fi
}
complete -F _PROGRAM PROGRAM
`)
}

// zsh returns the completion for zsh, with descriptions of the commands and options.
func (c command) zsh() string {
	var b strings.Builder
	fmt.Fprintf(&b, "#compdef %s\n# generated from the help of %s\n\n", c.words[0], c.words[0])
	for _, sub := range c.all() {
		fmt.Fprintf(&b, "%s() {\n", sub.zshFunction())
		if len(sub.subcommands) > 0 {
			b.WriteString("    local -a commands=(\n")
			for _, s := range sub.subcommands {
				fmt.Fprintf(&b, "        %s\n", shellQuote(s.words[len(s.words)-1]+":"+s.summary))
			}
			fmt.Fprintf(&b, "    )\n    if (( CURRENT == 2 )); then\n        _describe command commands\n"+
				"        return\n    fi\n")
			fmt.Fprintf(&b, "    shift words\n    (( CURRENT-- ))\n"+
				"    (( $+functions[%s_$words[1]] )) && %s_$words[1]\n}\n\n", sub.zshFunction(), sub.zshFunction())
			continue
		}
		b.WriteString("    _arguments")
		for _, o := range sub.options {
			escaper := strings.NewReplacer("[", `\[`, "]", `\]`, ":", `\:`)
			spec := o.name + "[" + escaper.Replace(shortDescription(o.description)) + "]"
			if o.value != "" {
				spec += ":" + o.value + ":"
			}
			if o.takesFile() {
				spec += "_files"
			}
			fmt.Fprintf(&b, " \\\n        %s", shellQuote("*"+spec))
		}
		switch {
		case sub.takesScenarios():
			fmt.Fprintf(&b, " \\\n        %s", shellQuote("*:scenario:{ compadd -- ${(f)\"$("+scenarioNames+")\"}; _files }"))
		case sub.takesFiles():
			b.WriteString(" \\\n        '*:file:_files'")
		}
		b.WriteString("\n}\n\n")
	}
	fmt.Fprintf(&b, "%s \"$@\"\n", c.zshFunction())
	return b.String()
}

// zshFunction returns the name of the command's function in zsh.
func (c command) zshFunction() string { return "_" + strings.Join(c.words, "_") }

// fish returns the completion for fish.
func (c command) fish() string {
	program := c.words[0]
	var b strings.Builder
	fmt.Fprintf(&b, `# fish completion for %[1]s, generated from its help

# Succeeds if the command line so far begins with the given words.
function __%[1]s_at
    set -l line (commandline -opc)
    set -l n (count $argv)
    test (count $line) -ge $n; and test "$line[1..$n]" = "$argv"
end

complete -c %[1]s -f
`, program)
	for _, sub := range c.all() {
		condition := " -n " + shellQuote("__"+program+"_at "+sub.name())
		if len(sub.subcommands) > 0 {
			condition = " -n " + shellQuote(fmt.Sprintf("__%s_at %s; and test (count (commandline -opc)) -eq %d", program,
				sub.name(), len(sub.words)))
		}
		for _, s := range sub.subcommands {
			fmt.Fprintf(&b, "complete -c %s%s -a %s -d %s\n", program, condition, s.words[len(s.words)-1], shellQuote(s.summary))
		}
		for _, o := range sub.options {
			style := " -o "
			if len(o.name) == 2 {
				style = " -s "
			}
			fmt.Fprintf(&b, "complete -c %s%s%s%s", program, condition, style, strings.TrimPrefix(o.name, "-"))
			switch {
			case o.takesFile():
				b.WriteString(" -rF")
			case o.value != "":
				b.WriteString(" -x")
			}
			fmt.Fprintf(&b, " -d %s\n", shellQuote(shortDescription(o.description)))
		}
		if sub.takesScenarios() {
			fmt.Fprintf(&b, "complete -c %s%s -a %s\n", program, condition, shellQuote("("+scenarioNames+")"))
		}
		if sub.takesFiles() {
			fmt.Fprintf(&b, "complete -c %s%s -F\n", program, condition)
		}
	}
	return b.String()
}

// shortDescription returns the beginning of an option's description, up to a "; " or " (default".
func shortDescription(description string) string {
	description, _, _ = strings.Cut(description, "; ")
	description, _, _ = strings.Cut(description, " (default")
	return description
}

// shellQuote quotes text for zsh and fish.
func shellQuote(text string) string {
	return "'" + strings.ReplaceAll(text, "'", `'"'"'`) + "'"
}
