package simnet

import "net/netip"

// A Dial is the beginning or the failure of an attempt to open a stream.
type Dial struct {
	Host   string
	Owner  string // see Stack.NewEndpointOf
	To     netip.AddrPort
	Failed bool // the attempt was refused or has timed out; false: it begins
}

// OnDial sets the function that is told each Dial. It is called with the network's lock held.
func (n *Network) OnDial(f func(Dial)) { n.onDial = f }

func (c *conn) reportDial(failed bool) {
	if f := c.stack.net.onDial; f != nil {
		f(Dial{Host: c.stack.name, Owner: c.options.owner, To: c.remote, Failed: failed})
	}
}
