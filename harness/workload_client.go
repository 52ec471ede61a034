package harness

import (
	"errors"
	"fmt"
	"math/rand/v2"

	"tribune/impl/host"
	"tribune/sim"
)

// ErrNotApplied means that an operation did not take effect and never will.
var ErrNotApplied = errors.New("the operation did not take effect")

// Client is one client of a system.
type Client struct {
	Number int // from 1
	Name   string
	Host   host.Host // its machine
	// Draws is the client's random number generator, which [Client.Rand] returns.
	Draws *rand.Rand
	// Nodes are the nodes of System.Serving; for the operator and for AskState, all nodes. At is the node to send
	// requests to; it is chosen again at random after Do returns an error.
	Nodes []string
	At    string
	// Operations counts the client's operations, including the one that is being generated or executed.
	Operations int
	// Memory holds any state that Generate and Do keep for this client.
	Memory any

	world     *sim.World
	load      *load
	padding   int // the bytes that were added to the values of its current operation
	pace      pace
	transport *directTransport // of the workload HTTP
	redis     *redisConn       // of the workload Redis; nil: not connected
	session   *session         // of a typedWorkload
}

// Rand returns the client's random number generator, the only one that Generate and Do may use.
func (c *Client) Rand() *rand.Rand { return c.Draws }

// ReadFile returns the content of a regular file of the node c.At, as its program would read it. The name must be absolute,
// and must not lead through a symbolic link. The call takes no time, and succeeds even while the node is down.
func (c *Client) ReadFile(name string) (content string, found bool) {
	node := c.world.Node(c.At)
	if node == nil {
		panic(fmt.Sprintf("harness: ReadFile(%q): Client.At is %q, which is no node", name, c.At))
	}
	var b []byte
	c.world.OutOfBand(func() { b = node.Disk().Content(name) })
	return string(b), b != nil
}
