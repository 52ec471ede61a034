package trace

import (
	"encoding/json"
	"fmt"
)

// JSONLegend explains the lines of JSON.
const JSONLegend = `Each line is one event, a JSON object. Fields that do not apply are left out:
  at     nanoseconds of virtual time since the run began, without clock skew
  node   the event's node; left out: the world itself
  kind   as in the text form
  peer   the other node, the file, or the agent of a request
  size   bytes
  sum    a checksum of the payload, in hexadecimal
  after  nanoseconds that a packet was in transit
  text   all other details, as in the text form
`

// jsonEvent is an event in JSON. The checksum is a string, since many JSON readers keep only 53 bits of
// a number.
type jsonEvent struct {
	At    int64  `json:"at"`
	Node  string `json:"node,omitempty"`
	Kind  string `json:"kind"`
	Peer  string `json:"peer,omitempty"`
	Size  int64  `json:"size,omitempty"`
	Sum   string `json:"sum,omitempty"`
	After int64  `json:"after,omitempty"`
	Text  string `json:"text,omitempty"`
}

// JSON returns an event as a JSON object on one line, without its line break. JSONLegend explains
// it.
func JSON(e Event) ([]byte, error) {
	l := jsonEvent{
		At:    int64(e.At),
		Node:  e.Node,
		Kind:  e.Kind.String(),
		Peer:  e.Peer,
		Size:  e.Size,
		After: int64(e.After),
		Text:  e.Text,
	}
	if e.Sum != 0 {
		l.Sum = fmt.Sprintf("%x", e.Sum)
	}
	return json.Marshal(l)
}
