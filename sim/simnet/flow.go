package simnet

// A Flow is a connection as a stateful firewall sees it. The packets of both directions belong to the same flow.
//
// A datagram is a flow that its sender opens, unless it is a response: one that goes from a fixed port to an ephemeral one.
type Flow struct {
	Opener, Acceptor string // hosts
	Port             uint16 // the acceptor's
}

// Flow returns the flow to which p belongs.
func (p *Packet) Flow() Flow {
	isResponse := p.Protocol == UDP && isEphemeral(p.ToPort) && !isEphemeral(p.FromPort)
	if p.fromAcceptor || isResponse {
		return Flow{Opener: p.To, Acceptor: p.From, Port: p.FromPort}
	}
	return Flow{Opener: p.From, Acceptor: p.To, Port: p.ToPort}
}

func isEphemeral(port uint16) bool { return port >= firstPort && port <= lastPort }

// OnFlows returns r, limited to the flows that selects accepts. Such a rule impairs the links that r.Match selects, but
// it separates no hosts, since their other flows work.
func (r Rule) OnFlows(selects func(Flow) bool) Rule {
	r.flows = selects
	r.dropsAll = nil
	return r
}

// packet describes a segment that c sends, with a payload of size bytes.
func (c *conn) packet(size int) Packet {
	return Packet{
		From: c.stack.name, To: c.peer.name, Protocol: TCP,
		FromPort: c.local.Port(), ToPort: c.remote.Port(),
		Size: size + tcpHeader, fromAcceptor: c.owner != nil,
	}
}

// reversed returns a segment of the same size and flow, in the other direction.
func (p Packet) reversed() Packet {
	p.From, p.To = p.To, p.From
	p.FromPort, p.ToPort = p.ToPort, p.FromPort
	p.fromAcceptor = !p.fromAcceptor
	return p
}
