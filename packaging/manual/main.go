// Command manual writes the manual pages and the shell completion of programs from their output
// with -h, so that pages, completion and help agree. It parses a line "Usage: PROGRAM ...", followed by
// either a list of subcommands or options in the format of Go's flag package.
//
//	manual -out DIR PROGRAM...
//
// writes to DIR in the layout of /usr: share/man, share/bash-completion, share/zsh, share/fish.
// TestReferencePagesAreCurrent uses the same parser to check or, with -update, regenerate docs/reference/*-commands.md.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

func main() {
	out := flag.String("out", "", "output `DIR`, laid out like /usr")
	version := flag.String("version", "", "`VERSION` shown in the man pages")
	date := flag.String("date", "", "`DATE` shown in the man pages")
	flag.Parse()
	for _, program := range flag.Args() {
		if err := write(program, *out, *version, *date); err != nil {
			fmt.Fprintf(os.Stderr, "manual: %v\n", err)
			os.Exit(1)
		}
	}
}

// write writes all files for a program.
func write(program, out, version, date string) error {
	c, err := read(func(args ...string) (string, error) {
		text, err := exec.Command(program, args...).CombinedOutput()
		if exit := (*exec.ExitError)(nil); errors.As(err, &exit) && exit.Exited() && len(text) > 0 {
			err = nil // some programs exit with a nonzero status after their help
		}
		return string(text), err
	}, filepath.Base(program))
	if err != nil {
		return err
	}
	c.summary = programs[c.name()].summary
	name := c.name()
	files := map[string]string{
		"share/bash-completion/completions/" + name:         c.bash(),
		"share/zsh/site-functions/_" + name:                 c.zsh(),
		"share/fish/vendor_completions.d/" + name + ".fish": c.fish(),
	}
	for _, sub := range c.all() {
		files["share/man/man1/"+strings.Join(sub.words, "-")+".1"] = sub.page(version, date)
	}
	for name, text := range files {
		name = filepath.Join(out, name)
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// programs holds additional text for the manual pages of the programs.
var programs = map[string]struct {
	summary string
	files   [][2]string
}{
	"tribune": {"service discovery and configuration, compatible with Consul", [][2]string{
		{"/etc/tribune.d", "configuration files of the agent that tribune.service runs"},
		{"/var/lib/tribune", "the agent's state"},
	}},
	"simctl": {"run Tribune's agents in a simulated world, with faults", [][2]string{
		{"/usr/share/tribune/scenarios", "scenario files to run, and to copy from"},
	}},
}
