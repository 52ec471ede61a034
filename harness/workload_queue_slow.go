package harness

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

// A slow consumer keeps a message and its connection, while its client goes on with a new connection. The dequeue has an unknown
// outcome, whatever the late acknowledgment returns. So that may remove this message, and the check demands all others.

// errKept is the error of such a dequeue.
var errKept = errors.New("the consumer is slow to acknowledge")

// maxKept is the number of messages that a client keeps at a time. Each takes a connection.
const maxKept = 4

// A keptMessage is one that a slow consumer has yet to acknowledge.
type keptMessage struct {
	session     *session
	link        link
	node        string
	queue, name string
	acknowledge acknowledgment

	isRedelivered bool
	awaitedStart  int // the node's process that must have started before the acknowledgment
}

// mayKeep reports whether a client may be slow with its next message.
func (g *queueGenerator) mayKeep(s *session) bool {
	return g.run.c.SlowConsumers && g.run.load.inFaultPhase() && len(g.keptBy(s)) < maxKept
}

func (g *queueGenerator) keptBy(s *session) []*keptMessage {
	return slices.DeleteFunc(slices.Clone(g.kept), func(m *keptMessage) bool { return m.session != s })
}

// keepRequest returns a dequeue by a slow consumer. Half of them also wait for a restart.
func (g *queueGenerator) keepRequest(s *session, queue string) request {
	return g.consumeRequest(queue, func(_ context.Context, value string, acknowledge acknowledgment) error {
		node := s.client.At
		m := &keptMessage{session: s, link: s.takeLink(), node: node, queue: queue, name: nameOf(value), acknowledge: acknowledge}
		m.awaitedStart = g.run.world.Node(node).Starts() + s.client.Rand().IntN(2)
		g.kept = append(g.kept, m)
		return fmt.Errorf("%w %s", errKept, m.name)
	})
}

// noteReceipt notes that a consumer has received a message.
func (g *queueGenerator) noteReceipt(name string) {
	for _, m := range g.kept {
		m.isRedelivered = m.isRedelivered || m.name == name
	}
}

// acknowledgeLate has a client acknowledge at most one of its kept messages. After the fault phase it abandons them all.
func (g *queueGenerator) acknowledgeLate(s *session) {
	const oneIn = 10 // of the chances; that spreads the acknowledgments over the time after a restart
	for _, m := range g.keptBy(s) {
		if !g.run.load.inFaultPhase() {
			g.release(m)
			continue
		}
		isDue := m.isRedelivered && g.run.world.Node(m.node).Starts() >= m.awaitedStart
		if isDue && s.client.Rand().IntN(oneIn) == 0 {
			g.sendAcknowledgment(m)
			g.release(m)
			return
		}
	}
}

func (g *queueGenerator) sendAcknowledgment(m *keptMessage) {
	ctx, cancel := context.WithTimeout(m.session.ctx, g.run.system.Timeout)
	defer cancel()
	client := m.session.client
	at := client.At
	client.At = m.node // the function may look there
	defer func() { client.At = at }()
	g.run.record(client.Name, m.node, "acknowledge", m.queue, m.name)
	result := "ok"
	if err := m.acknowledge(ctx); err != nil {
		result = withoutPadding(err).Error()
	}
	g.run.record(client.Name, m.node, "acknowledge", m.queue, "returns", result)
}

// release closes the connection of a kept message, and forgets it.
func (g *queueGenerator) release(m *keptMessage) {
	g.kept = slices.DeleteFunc(g.kept, func(other *keptMessage) bool { return other == m })
	m.link.drop()
}
