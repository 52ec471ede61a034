package gossip

import (
	"net"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/serf"
)

// createSerf is serf.Create. If the pool remembers past events, it wraps serf's delegate in an exchangeRecorder.
//
// serf has no setting for that: it installs its delegate and starts memberlist in one call. But memberlist's goroutines use
// the delegate only for a message or for another member, so it can be replaced until the first message is let in.
func (p *Pool) createSerf(c *serf.Config) (*serf.Serf, error) {
	if p.past == nil {
		return serf.Create(c)
	}
	open := make(chan struct{})
	defer close(open)
	c.MemberlistConfig.Transport = gatedTransport{p.transport, open}
	s, err := serf.Create(c)
	if err != nil {
		return nil, err
	}
	c.MemberlistConfig.Delegate = exchangeRecorder{c.MemberlistConfig.Delegate, p.past, p.codec}
	return s, nil
}

// A gatedTransport delivers no message until open is closed.
type gatedTransport struct {
	memberlist.NodeAwareTransport
	open <-chan struct{}
}

func (t gatedTransport) PacketCh() <-chan *memberlist.Packet {
	<-t.open
	return t.NodeAwareTransport.PacketCh()
}

func (t gatedTransport) StreamCh() <-chan net.Conn {
	<-t.open
	return t.NodeAwareTransport.StreamCh()
}
