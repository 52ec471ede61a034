package keyring

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"tribune/impl/api"
	"tribune/impl/base/fault"
)

// Op is an operation on a keyring.
type Op string

// The operations.
const (
	List    Op = "list"
	Install Op = "install" // add a key for decryption
	Use     Op = "use"     // make an installed key the primary key
	Remove  Op = "remove"
)

const maxRelayFactor = 5

// ParseRelayFactor parses a value for Request.RelayFactor.
func ParseRelayFactor(text string) (uint8, error) {
	n, err := strconv.ParseUint(text, 10, 8)
	if err != nil || n > maxRelayFactor {
		return 0, fault.New(fault.Invalid, "Relay factor must be in range: [0, %d]", maxRelayFactor)
	}
	return uint8(n), nil
}

// PoolName returns the name of a gossip pool for display.
func PoolName(datacenter string, wan bool) string {
	if wan {
		return "WAN"
	}
	return datacenter + " (LAN)"
}

// Request asks the live members of gossip pools to perform an operation.
type Request struct {
	Op          Op
	Key         string // base64; empty for List
	RelayFactor uint8  // number of other members through which each response is also sent
	LocalOnly   bool   // only the LAN pool of one datacenter, instead of all pools
	api.QueryOptions
}

// Response is the result in one pool (Consul API: Keyring Operator).
type Response struct {
	WAN         bool
	Datacenter  string
	Segment     string
	Messages    map[string]string `json:",omitempty"` // by member name: its error, or a note if it did not respond
	Keys        map[string]int    // number of members that have each key
	PrimaryKeys map[string]int    // number of members that encrypt with each key
	NumNodes    int
	Error       string `json:",omitempty"`
}

// Err returns the failures among responses in Consul's format, or nil if there are none.
func Err(responses []Response) error {
	var lines []string
	for _, r := range responses {
		if r.Error == "" {
			continue
		}
		lines = append(lines, PoolName(r.Datacenter, r.WAN)+" error: "+r.Error)
		for _, member := range slices.Sorted(maps.Keys(r.Messages)) {
			lines = append(lines, member+": "+r.Messages[member])
		}
	}
	switch len(lines) {
	case 0:
		return nil
	case 1:
		return fmt.Errorf("1 error occurred:\n\t* %s", lines[0])
	}
	return fmt.Errorf("%d errors occurred:\n\t* %s", len(lines), strings.Join(lines, "\n\t* "))
}
