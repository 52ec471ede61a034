package api

// RawEvent is an event as the gossip pool transmits it.
type RawEvent struct {
	Name    string
	Payload []byte
	LTime   uint64 // Lamport time of the pool when it was fired
}

// UserEvent is an event fired by a user (Consul API: Events). The codec tags are the field names
// that Consul's agents use in gossip.
type UserEvent struct {
	ID            string
	Name          string `codec:"n"`
	Payload       []byte `codec:"p,omitempty"`  // base64 in JSON, null when empty
	NodeFilter    string `codec:"nf,omitempty"` // regular expression: names of receiving nodes
	ServiceFilter string `codec:"sf,omitempty"` // regular expression: a service of the receiving agents
	TagFilter     string `codec:"tf,omitempty"` // regular expression: a tag of that service
	Version       int    `codec:"v"`
	LTime         uint64 `codec:"-"` // as in RawEvent; 0 in the response to EventFireRequest
}

// EventFireRequest fires an event. The agent sets ID, Version and LTime.
type EventFireRequest struct {
	Event UserEvent
	WriteOptions
}

// EventListRequest lists an agent's received events. Optional fields narrow the list: a name, and
// regular expressions that the text of an event's node, service and tag filter must match. The index of
// the list is a hash, so a blocking query waits until it differs from MinQueryIndex.
type EventListRequest struct {
	Name    string
	Node    string
	Service string
	Tag     string
	Since   uint64 // list only events after this Lamport time
	QueryOptions
}
