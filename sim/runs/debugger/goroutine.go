package debugger

import (
	"bufio"
	"cmp"
	"path"
	"regexp"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"time"
)

// goroutine is a goroutine in a dump.
type goroutine struct {
	node   string        // "-" if it belongs to no node
	state  string        // its wait reason, such as "select", or else its status, such as "runnable"
	since  time.Duration // the time of its last turn, and so the start of its wait
	frames []frame       // innermost first; the last is the go statement that created the goroutine
}

type frame struct {
	function string // qualified by the last element of its import path; begins with "started by " for a go statement
	file     string // with the name of its directory, and the line number
	stdlib   bool   // whether the function is in the standard library, judging by its import path
}

// parseDump parses a dump of runtime.Stack in a run. It leaves out goroutines that run outside the simulated
// world or belong to a process that has ended.
func parseDump(dump string) []goroutine {
	// goroutine 7 [select (durable), synctest bubble 1, node s1, since 1250000]:
	header := regexp.MustCompile(`^goroutine \d+ \[([^,\]]*)(.*)\]:$`)
	tags := regexp.MustCompile(`, (synctest bubble|node|since) ([^,]+)`)
	var all []goroutine
	var g *goroutine // nil while skipping a goroutine
	lines := bufio.NewScanner(strings.NewReader(dump))
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		line := lines.Text()
		if m := header.FindStringSubmatch(line); m != nil {
			g = nil
			parsed := goroutine{node: "-", state: strings.TrimSuffix(m[1], " (durable)")}
			inBubble, dead := false, false
			for _, tag := range tags.FindAllStringSubmatch(m[2], -1) {
				switch tag[1] {
				case "synctest bubble":
					inBubble = true
				case "node":
					parsed.node, dead = strings.CutSuffix(tag[2], " (dead)")
				case "since":
					ns, _ := strconv.ParseInt(tag[2], 10, 64) // always a number, from the runtime
					parsed.since = time.Duration(ns)
				}
			}
			if inBubble && !dead {
				all = append(all, parsed)
				g = &all[len(all)-1]
			}
			continue
		}
		if g == nil || line == "" {
			continue
		}
		if location, ok := strings.CutPrefix(line, "\t"); ok {
			if n := len(g.frames); n > 0 {
				location, _, _ = strings.Cut(location, " +0x")
				g.frames[n-1].file = path.Join(path.Base(path.Dir(location)), path.Base(location))
				if strings.Contains(location, "_test.go:") { // the path of its module may look like a standard one
					g.frames[n-1].stdlib = false
				}
			}
			continue
		}
		g.frames = append(g.frames, parseFrame(line))
	}
	return all
}

// parseFrame parses a line such as "created by net/http.(*Server).Serve in goroutine 9".
func parseFrame(line string) frame {
	name, created := strings.CutPrefix(line, "created by ")
	if created {
		name, _, _ = strings.Cut(name, " in goroutine ")
	} else if i := strings.LastIndex(name, "("); i > 0 {
		name = name[:i] // drop the arguments
	}
	root, _, _ := strings.Cut(name, "/")
	stdlib := !strings.Contains(root, ".") || !strings.Contains(name, "/")
	f := frame{function: path.Base(name), stdlib: stdlib && !inMainModule(name)}
	if created {
		f.function = "started by " + f.function
	}
	return f
}

// inMainModule reports whether a function belongs to the main module of this program. The path of that
// module may look like a package of the standard library.
func inMainModule(function string) bool {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return false
	}
	rest, inModule := strings.CutPrefix(function, info.Main.Path)
	return strings.HasPrefix(function, "main.") ||
		inModule && (strings.HasPrefix(rest, "/") || strings.HasPrefix(rest, "."))
}

// group is a set of goroutines with the same node, state and stack.
type group struct {
	goroutine
	since []time.Duration // the start of each goroutine's wait
}

// groupGoroutines groups goroutines with the same node, state and stack, and sorts the groups by these.
func groupGoroutines(all []goroutine) []group {
	index := map[string]int{}
	var groups []group
	for _, g := range all {
		key := g.node + "\n" + g.state + "\n" + g.stack()
		i, known := index[key]
		if !known {
			i = len(groups)
			index[key] = i
			groups = append(groups, group{goroutine: g})
		}
		groups[i].since = append(groups[i].since, g.since)
	}
	slices.SortStableFunc(groups, func(a, b group) int {
		return cmp.Or(strings.Compare(a.node, b.node), strings.Compare(a.state, b.state),
			strings.Compare(a.stack(), b.stack()))
	})
	return groups
}

// stack formats the stack.
func (g goroutine) stack() string {
	var b strings.Builder
	for _, f := range g.frames {
		b.WriteString("    " + f.function + "  " + f.file + "\n")
	}
	return b.String()
}

// top returns the innermost function outside of the standard library, or the innermost of all if there is none. If
// it is in package simnet or simdisk, top adds the nearest caller outside of these and of the standard library.
func (g goroutine) top() string {
	var tops []string
	for _, f := range g.frames {
		if f.stdlib {
			continue
		}
		tops = append(tops, f.function+"  "+f.file)
		if !strings.HasPrefix(f.function, "simnet.") && !strings.HasPrefix(f.function, "simdisk.") {
			break
		}
	}
	switch {
	case len(tops) > 1:
		return tops[0] + "  for " + tops[len(tops)-1]
	case len(tops) == 1:
		return tops[0]
	case len(g.frames) > 0:
		return g.frames[0].function + "  " + g.frames[0].file
	}
	return ""
}

// Waiters are goroutines that have the same state and stack.
type Waiters struct {
	Count int
	State string // such as "chan receive"
	Since string // the virtual time, or range of times, at which they last ran
	Stack string // an indented line for each call, with the function and the file
}

// WaitersOf groups the goroutines of a node in a dump of runtime.Stack.
func WaitersOf(dump, node string) []Waiters {
	var all []Waiters
	for _, g := range groupGoroutines(parseDump(dump)) {
		if g.node == node {
			all = append(all, Waiters{len(g.since), g.state, g.sinceText(), g.stack()})
		}
	}
	return all
}
