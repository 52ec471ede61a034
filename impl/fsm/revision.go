package fsm

import "github.com/hashicorp/raft"

// Revision, as the Extensions of a log entry, selects the rules of release 0.2.0 for its command. They differ from
// those of 0.1.0 for names with a zero byte or an unusual letter case, and for policies that repeat an argument.
// That release ignores Extensions, so a leader may set them only if no server runs it.
const Revision = "\x02"

// isLegacy reports whether an entry must be applied as release 0.1.0 applies it.
func isLegacy(l *raft.Log) bool { return len(l.Extensions) == 0 }
