package gossip

import (
	"context"
	"errors"
	"slices"

	"github.com/hashicorp/serf/serf"
)

// A restarted agent learns from its first join that it is listed as failed, and refutes that with a broadcast. But
// memberlist also queues a broadcast for each member that the join has brought, and sends about 60 of them a second. In a
// large pool the refutation would wait among them for many seconds.
//
// So the agent sends its alive message directly to the servers, one of which keeps the catalog, and to a few other
// members, which gossip it at once. That costs each of them one small packet. A second join would deliver the message too,
// but only to one member, and at the price of two member lists for each agent that restarts.

// aliveType is memberlist's type of an aliveMessage.
const aliveType = 4

// aliveMessage has the fields of memberlist's message about a live member.
type aliveMessage struct {
	Incarnation uint32
	Node        string
	Addr        []byte
	Port        uint16
	Meta        []byte
	Vsn         []uint8
}

// sendAlive sends this agent's alive message past memberlist's queue, if the pool is large. If that fails, gossip remains.
func (p *Pool) sendAlive(ctx context.Context) {
	if p.Size() <= largePool {
		return
	}
	message, err := p.ownAliveMessage(ctx)
	if err != nil {
		p.log.Debug("could not announce this agent directly", "error", err)
		return
	}
	var servers, others []serf.Member
	for _, m := range p.serf.Members() {
		switch {
		case m.Status != serf.StatusAlive || m.Name == p.admission.self:
		case m.Tags[tagRole] == roleServer && m.Tags[tagPool] != poolWAN: // the WAN pool has only servers
			servers = append(servers, m)
		default:
			others = append(others, m)
		}
	}
	for _, m := range append(servers, p.spreader.targets(others)...) {
		_ = p.spreader.send(m, message) // the other recipients make up for a lost packet
	}
}

// ownAliveMessage returns this agent's current alive message, encoded. memberlist shows the incarnation number only in the
// member lists that it sends, so the agent asks its own gossip port for one.
func (p *Pool) ownAliveMessage(ctx context.Context) ([]byte, error) {
	response, err := p.requestList(ctx, p.bind, nil)
	if err != nil {
		return nil, err
	}
	entries, err := decodeEntries(response)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(entries, func(e listEntry) bool { return e.Name == p.admission.self })
	if i < 0 {
		return nil, errors.New("the agent is missing from its own list of members")
	}
	own := entries[i]
	body, err := p.codec.Encode(aliveMessage{
		Incarnation: own.Incarnation, Node: own.Name, Addr: own.Addr, Port: own.Port, Meta: own.Meta, Vsn: own.Vsn,
	})
	if err != nil {
		return nil, err
	}
	return append([]byte{aliveType}, body...), nil
}
