// Package discover finds the addresses of agents by running a program. Two kinds of entries in retry_join and
// retry_join_wan name one:
//
//	provider=aws tag_key=role tag_value=server   HashiCorp's discover (go-discover), which has the clouds' SDKs
//	exec=/usr/local/bin/servers eu-west-1        any program, as in Nomad (go-netaddrs)
//
// An entry may contain credentials, so no error or string of this package repeats more of it than [Redact] does.
//
//   - discover.go parses entries.
//   - run.go runs their programs.
//   - secrets.go hides secrets in what a program prints.
package discover

import (
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
)

const (
	execPrefix      = "exec="
	discoverProgram = "discover"
)

// Is reports whether an entry names a program instead of an address. As in Consul, provider need not be the first key.
func Is(entry string) bool {
	return strings.HasPrefix(entry, execPrefix) || strings.Contains(entry, "provider=")
}

// A Source is a program that prints addresses.
type Source struct {
	args     []string
	provider string   // empty for exec=
	redacted string   // the entry without its secrets
	secrets  []string // the parts of the entry that redacted hides
}

// Parse parses an entry for which [Is] reports true.
func Parse(entry string) (Source, error) {
	if command, ok := strings.CutPrefix(entry, execPrefix); ok {
		return parseCommand(command)
	}
	return parseProvider(entry)
}

// parseCommand splits a command at white space, as Nomad does.
func parseCommand(command string) (Source, error) {
	args := strings.Fields(command)
	switch {
	case len(args) == 0:
		return Source{}, errors.New("exec= needs a program that prints addresses")
	case strings.Contains(args[0], "="):
		return Source{}, errors.New("exec= runs a program without a shell; to set a variable, " +
			"write exec=env NAME=VALUE PROGRAM")
	}
	s := Source{args: args, redacted: execPrefix + args[0]}
	if len(args) > 1 {
		s.redacted += " " + hidden
	}
	for _, arg := range args[1:] {
		key, value, isPair := strings.Cut(arg, "=")
		if !isPublic(key) {
			s.secrets = append(s.secrets, strings.Trim(arg, `"'`))
			if isPair {
				s.secrets = append(s.secrets, strings.Trim(value, `"'`))
			}
		}
	}
	return s, nil
}

// parseProvider parses go-discover's list of KEY=VALUE. A key or value with a space or = is quoted as in Go.
func parseProvider(entry string) (Source, error) {
	const word = `("(?:[^"\\]|\\.)*"|[^ ="][^ =]*)`
	pair := regexp.MustCompile(`^ *` + word + ` *= *` + word)
	// Not with -q, which would silence the program's errors too.
	s := Source{args: []string{discoverProgram, "addrs", entry}}
	var shown []string
	seen := map[string]bool{}
	for rest := strings.TrimSpace(entry); rest != ""; {
		match := pair.FindStringSubmatch(rest)
		if match == nil {
			return Source{}, syntaxError(shown)
		}
		key, keyErr := unquote(match[1])
		value, valueErr := unquote(match[2])
		switch {
		case keyErr != nil || valueErr != nil:
			return Source{}, syntaxError(shown)
		case seen[key]:
			return Source{}, fmt.Errorf("the key %q appears twice", key)
		case key == "provider":
			s.provider = value
		}
		seen[key] = true
		if isPublic(key) {
			shown = append(shown, strings.TrimSpace(match[0]))
		} else {
			shown = append(shown, key+"="+hidden)
			s.secrets = append(s.secrets, value)
		}
		rest = rest[len(match[0]):]
	}
	if s.provider == "" {
		return Source{}, errors.New("the key provider is missing or empty")
	}
	s.redacted = strings.Join(shown, " ")
	return s, nil
}

func unquote(word string) (string, error) {
	if strings.HasPrefix(word, `"`) {
		return strconv.Unquote(word)
	}
	return strings.TrimSpace(word), nil
}

// syntaxError locates an error by the redacted pairs before it, since the text that follows may be a secret.
func syntaxError(before []string) error {
	where := "at the start"
	if len(before) > 0 {
		where = "after " + before[len(before)-1]
	}
	return fmt.Errorf("expected KEY=VALUE %s; put a value that contains a space or = in double quotes", where)
}

// String returns the entry without its secrets.
func (s Source) String() string { return s.redacted }

// Redact returns an entry without what may be a secret: the arguments of a command, and the values of all keys that
// are not known to be harmless. An address is returned unchanged.
func Redact(entry string) string {
	if !Is(entry) {
		return entry
	}
	s, err := Parse(entry)
	if err != nil {
		return hidden
	}
	return s.redacted
}

// Installation says how to get the program for entries with provider=.
const Installation = "build it with 'go install github.com/hashicorp/go-discover/cmd/discover@latest', " +
	"and copy it to a directory on the agent's PATH, such as /usr/local/bin"

// NoKubernetes explains that the usual program has all of Consul's providers but k8s.
const NoKubernetes = "HashiCorp's build of the program discover lacks the provider k8s: " +
	"join the DNS name of a headless service instead"

// Check returns an error if the program is not installed, or probably lacks the provider. It does not run the program.
func (s Source) Check() error {
	if s.provider == "k8s" {
		return fmt.Errorf("%v: %s", s, NoKubernetes)
	}
	if err := s.find(); err != nil {
		return fmt.Errorf("%v: %w", s, err)
	}
	return nil
}

// find returns an error if the program is not installed.
func (s Source) find() error {
	_, err := exec.LookPath(s.args[0])
	if err != nil && s.provider != "" {
		return fmt.Errorf("cloud auto-join needs HashiCorp's program discover (%w): %s", err, Installation)
	}
	return err
}
