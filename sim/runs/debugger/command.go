package debugger

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"tribune/internal/text"
	"tribune/sim/trace"
)

// Command is a command of a session.
type Command struct {
	Name  string
	Args  string // such as "NODE [N]": optional arguments are in brackets
	About string // a one-line summary
	More  string // further lines of its help
	Do    func(ctx context.Context, s *Session, arg string) error
}

// commands returns all commands, in the order in which help lists them.
func (s *Session) commands() []Command {
	return slices.Concat(moveCommands(), s.program.Commands, machineCommands())
}

func moveCommands() []Command {
	return []Command{
		{"goto", "TIME|#N|start|end", "go to a virtual time or an event",
			"goto 12.5s, goto +2s, goto -100ms, goto #12345, goto start, goto end.\nGiven a time, the debugger " +
				"shows the world at exactly that time.", gotoCommand},
		{"step", "[N]", "go N events forward", "Only events that pass the filter count.", stepCommand},
		{"back", "[N]", "go N events back", "Only events that pass the filter count.", backCommand},
		{"next", "KIND|NODE|TRIGGER", "go to the next event of a kind or a node, or the next hit of a trigger",
			`The filter does not apply. "next trigger" goes to the next hit of any trigger,
"next elected" to the next hit of that one. simctl triggers lists the triggers;
the hits of packet-arrives, packet-dropped, fault-begins, fault-ends and of those
with the key file or line are not recorded.

` + trace.Legend, nextCommand},
		{"prev", "KIND|NODE|TRIGGER", "like next, but backwards", "See help next.", prevCommand},
		{"until", "[-back] PREDICATE", "go to the next event that matches, or back to the previous one", trace.PredicateHelp,
			untilCommand},
		{"list", "[N]", "list the events around this one",
			"N is 10 if omitted. Apart from this event, only events that pass the filter are listed.", listCommand},
		{"filter", "[PREDICATE]", "make step, back and list show only matching events",
			"Without a predicate they show all events.\n\n" + trace.PredicateHelp, filterCommand},
		{"where", "", "show the position, and the last leader",
			`The leader is taken from the result of the run. Use "nodes" to query the nodes.
In any command, $leader stands for that node, and $former-leader for the one that led before it.`,
			whereCommand},
		{"faults", "", "list the active faults", "", faultsCommand},
	}
}

func machineCommands() []Command {
	return []Command{
		{"nodes", "", "list the nodes with their state",
			`Like all commands that inspect nodes, it shows the state after all events at the
same virtual time. If a node's data cannot be read, as when it holds a lock while
it is paused, such a command fails at once, and "goroutines" shows the reason.`, nodesCommand},
		{"goroutines", "[NODE [REGEXP]]", "list goroutines, with what they wait for and since when",
			`Without NODE, the command counts the goroutines of each node. With NODE, it
prints one line for each group of goroutines with the same state and stack. With
REGEXP, it prints the full stacks of goroutines whose state or stack matches
("." matches all). The NODE "-" selects goroutines that belong to no node.`, goroutinesCommand},
		{"conns", "NODE", "list sockets and streams", "", connsCommand},
		{"files", "NODE", "list files, and the data that a power failure may lose",
			`DURABLE is the file's length on the disk. UNSYNCED is in bytes, rounded up to
whole sectors. It includes those whose sync has failed, which no later sync
writes. Under NAME, "may be undone" means that the file's directory entry is
not durable.`, filesCommand},
		{"clock", "[NODE]", "show the offset and rate of clocks",
			"Without a node, the command shows only clocks with an offset or a drift.", clockCommand},
		{"diff", "COMMAND A B", "compare the output of a command for two nodes",
			"diff kv s1 s3, diff log s1 s2: lines that begin with - are only in A's output, with + only in B's.",
			diffCommand},
		{"help", "[COMMAND]", "explain a command, or list all", "", nil},
		{"quit", "", "end the session", "", nil},
	}
}

// ErrQuit is the error of Do for the command that ends the session.
var ErrQuit = errors.New("the session ends")

// Do runs a command and prints its output. After an error the session continues, unless the error is ErrQuit
// or the context has ended.
func (s *Session) Do(ctx context.Context, line string) error {
	name, arg, _ := strings.Cut(strings.TrimSpace(line), " ")
	arg = strings.TrimSpace(arg)
	switch name {
	case "":
		return nil
	case "h", "?":
		name = "help"
	case "q", "exit":
		name = "quit"
	}
	c, err := s.lookup(name)
	switch {
	case err != nil:
		return err
	case c.Name == "help":
		return s.help(arg)
	case c.Name == "quit":
		return ErrQuit
	}
	if arg, err = s.expandRoles(arg); err != nil {
		return err
	}
	if strings.HasPrefix(c.Args, "[") || arg != "" || c.Args == "" {
		if c.Args == "" && arg != "" {
			return fmt.Errorf("%s takes no argument", c.Name)
		}
		return c.Do(ctx, s, arg)
	}
	return fmt.Errorf("%s needs an argument: %s %s", c.Name, c.Name, c.Args)
}

// lookup returns the command with the given name, or else the only one whose name starts with it.
func (s *Session) lookup(name string) (Command, error) {
	var matches []Command
	var names []string
	for _, c := range s.commands() {
		if c.Name == name {
			return c, nil
		}
		if strings.HasPrefix(c.Name, name) {
			matches = append(matches, c)
			names = append(names, c.Name)
		}
	}
	switch len(matches) {
	case 0:
		names = names[:0]
		for _, c := range s.commands() {
			names = append(names, c.Name)
		}
		return Command{}, fmt.Errorf("there is no command %q%s; help lists them", name, text.DidYouMean(name, names))
	case 1:
		return matches[0], nil
	}
	return Command{}, fmt.Errorf("%q is ambiguous: %s", name, strings.Join(names, ", "))
}

func (s *Session) help(name string) error {
	if name == "" {
		s.Printf("Commands (a unique prefix of a name is enough):\n")
		for _, c := range s.commands() {
			s.Printf("  %-28s %s\n", strings.TrimSpace(c.Name+" "+c.Args), c.About)
		}
		return nil
	}
	c, err := s.lookup(name)
	if err != nil {
		return err
	}
	s.Printf("%s: %s\n", strings.TrimSpace(c.Name+" "+c.Args), c.About)
	if c.More != "" {
		s.Printf("%s\n", strings.TrimRight(c.More, "\n"))
	}
	return nil
}

// Complete returns the sorted completions of the last word of a line, which is a command's name or an argument.
func (s *Session) Complete(line string) []string {
	name, arg, hasArg := strings.Cut(strings.TrimLeft(line, " "), " ")
	var words []string
	if !hasArg {
		for _, c := range s.commands() {
			words = append(words, c.Name)
		}
		return withPrefix(words, name)
	}
	if name == "help" || name == "diff" && !strings.Contains(strings.TrimLeft(arg, " "), " ") {
		return s.Complete(strings.TrimLeft(arg, " "))
	}
	if name == "diff" {
		return withPrefix(slices.Clone(s.nodes), arg[strings.LastIndex(arg, " ")+1:])
	}
	c, err := s.lookup(name)
	if err != nil || strings.Contains(strings.TrimLeft(arg, " "), " ") {
		return nil
	}
	if strings.Contains(c.Args, "NODE") {
		words = append(words, s.nodes...)
	}
	if strings.Contains(c.Args, "KIND") {
		for k := trace.KindNone + 1; k.Known(); k++ {
			words = append(words, k.String())
		}
	}
	if strings.Contains(c.Args, "TRIGGER") {
		words = append(append(words, anyTrigger), s.triggers...)
	}
	if c.Name == "goto" {
		words = append(words, "start", "end")
	}
	return withPrefix(words, strings.TrimLeft(arg, " "))
}

func withPrefix(words []string, prefix string) []string {
	words = slices.DeleteFunc(words, func(w string) bool { return !strings.HasPrefix(w, prefix) })
	slices.Sort(words)
	return words
}

// diffCommand runs a command for two nodes and shows the lines that differ.
func diffCommand(ctx context.Context, s *Session, arg string) error {
	words := strings.Fields(arg)
	if len(words) != 3 {
		return errors.New("diff needs a command and two nodes, such as: diff kv s1 s3")
	}
	c, err := s.lookup(words[0])
	if err != nil {
		return err
	}
	if !strings.HasPrefix(strings.TrimPrefix(c.Args, "["), "NODE") {
		return fmt.Errorf("diff cannot compare the output of %s, whose first argument is not NODE", c.Name)
	}
	var lines [2][]string
	for i, node := range words[1:] {
		var b strings.Builder
		captured := *s
		captured.out = &b
		err := c.Do(ctx, &captured, node)
		s.snapshots = captured.snapshots
		s.diverged = captured.diverged
		if err != nil {
			return err
		}
		lines[i] = strings.Split(strings.TrimSuffix(b.String(), "\n"), "\n")
	}
	same := true
	for i, sign := range []string{"-", "+"} {
		for _, line := range lines[i] {
			// One table's columns may be wider than the other's.
			equal := func(other string) bool { return slices.Equal(strings.Fields(line), strings.Fields(other)) }
			if !slices.ContainsFunc(lines[1-i], equal) {
				same = false
				s.Printf("%s %s\n", sign, line)
			}
		}
	}
	if same {
		s.Printf("no differences\n")
	}
	return nil
}
