package trace

import (
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
)

// Legend explains the lines of Format.
const Legend = `Each line is one event:
  TIME  NODE  KIND  DETAILS
TIME is the virtual time in seconds since the run began, without clock skew.
NODE is the event's node, "-" for the world itself. KIND and DETAILS:
  deliver drop        a packet: sender, protocol (or the drop reason), bytes,
                      checksum, and for a delivery the time in transit
  open close reset    a TCP connection: the other node; for a reset, "sent", or
                      "lost" if it ended the connection
  short               a read that ended where a TCP segment was split: the
                      sender, the bytes wanted and returned
  write sync          a disk: file, bytes, and for a write the checksum
  meta diskfail       a disk: a name or a length changed; an operation failed
  fault               a fault began or ended, or the run branched
  life                node lifecycle: start, stop, signal, exit, kill, pause,
                      resume, panic, power failure, loss of unsynced data
  log                 a log line of the node
  op                  a client's operation, invoked or returned; other steps of
                      the workload
  check               an invariant was violated
`

func kindNames() []string {
	return []string{
		"none", "send", "deliver", "drop", "open", "close", "reset",
		"write", "sync", "meta", "diskfail", "fault", "life", "log", "op", "check", "short",
	}
}

const numKinds = NetShortRead + 1

// String returns the kind's name, as Format writes it.
func (k Kind) String() string {
	if k >= numKinds {
		return fmt.Sprintf("kind%d", uint8(k))
	}
	return kindNames()[k]
}

// Known reports whether the kind exists.
func (k Kind) Known() bool { return k > KindNone && k < numKinds }

// ParseKind returns the kind with the given name. The error for an unknown name lists the known ones.
func ParseKind(name string) (Kind, error) {
	if i := slices.Index(kindNames(), name); i > 0 {
		return Kind(i), nil
	}
	return KindNone, fmt.Errorf("unknown kind of event %q; want one of %s", name, strings.Join(kindNames()[1:], ", "))
}

// Format returns an event as a line without its line break. Legend explains it.
func Format(e Event) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%14.9f  %-10s %-8s", e.At.Seconds(), nodeName(e), e.Kind)
	if e.Peer != "" {
		b.WriteString(" " + e.Peer)
	}
	if e.Text != "" {
		b.WriteString(" " + strings.NewReplacer("\n", `\n`, "\r", `\r`).Replace(e.Text))
	}
	if e.Size != 0 {
		fmt.Fprintf(&b, " %d bytes", e.Size)
	}
	if e.Sum != 0 {
		fmt.Fprintf(&b, " #%x", e.Sum)
	}
	if e.After != 0 {
		fmt.Fprintf(&b, " after %v", e.After)
	}
	return b.String()
}

// nodeName returns the event's node, or "-" for the world itself.
func nodeName(e Event) string {
	if e.Node == "" {
		return "-"
	}
	return e.Node
}

// About reports whether an event belongs to a node, has it as its peer, or is an event of the world
// with the node's name in its text, such as a fault.
func (e Event) About(node string) bool {
	return nodeName(e) == node || e.Peer == node ||
		e.Node == "" && slices.Contains(strings.FieldsFunc(e.Text, isNameSeparator), node)
}

// isNameSeparator reports whether a character separates node names in a text.
func isNameSeparator(c rune) bool {
	return c != '-' && c != '_' && c != '.' && !unicode.IsLetter(c) && !unicode.IsDigit(c)
}

// Filter selects events. Its zero value selects all.
type Filter struct {
	Node     string   // selects the events about this node, see Event.About; "-": the world itself; "": any
	Nodes    []string // the same for any of several nodes; none: any
	Kinds    []Kind   // none: any
	From, To time.Duration
}

// Match reports whether the filter selects an event. The interval is [From, To); a zero To means no limit.
func (f Filter) Match(e Event) bool {
	return (f.Node == "" || e.About(f.Node)) &&
		(len(f.Nodes) == 0 || slices.ContainsFunc(f.Nodes, e.About)) &&
		(len(f.Kinds) == 0 || slices.Contains(f.Kinds, e.Kind)) &&
		e.At >= f.From && (f.To == 0 || e.At < f.To)
}
