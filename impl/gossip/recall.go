package gossip

import (
	"context"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/serf"
	"golang.org/x/sync/errgroup"
	"golang.org/x/time/rate"

	"tribune/impl/api/clusterid"
	"tribune/impl/base/wakeup"
)

// A failed member is alive again only once it has announced itself with a higher incarnation number. After a partition
// it does not know that it should, until serf exchanges member lists with it, which serf tries about twice a minute.
//
// So an agent that needs a failed member recalls it: once a second it sends the member one packet, and the member
// responds with a new announcement, which passes admission like any other. The leader needs all members, for the catalog.
// A client agent needs the servers, if it lists none as alive. Gossip informs all other agents.
//
// Only an agent with the member's name and the caller's cluster responds. Others, and those of earlier releases, are
// left to serf. The leader recalls no members of the WAN pool.

const (
	recallInterval = time.Second
	// recallBatch is the number of members that are recalled at once. Linux keeps a packet for an absent neighbor in
	// the socket's buffer for three seconds, so hundreds a second would block all gossip of this agent.
	recallBatch = 32
	// recallPoll is the pause before the next batch if a member has returned, since others may have returned with it.
	recallPoll = 100 * time.Millisecond
	// maxRecallResponses limits the responses that wait for their acknowledgement.
	maxRecallResponses = 256
)

// A recall travels as a serf query that is not broadcast. serf exports no way to send one to a single member. A ping would
// not do: memberlist adds its pending broadcasts to a ping, which would be lost, or reach a stranger at the address.
const (
	recallQueryName  = "tribune:recall"
	serfQueryType    = 4      // serf's messageQueryType
	queryNoBroadcast = 1 << 1 // serf's queryFlagNoBroadcast
)

// directQuery has the fields of serf's messageQuery that a recall needs.
type directQuery struct {
	LTime      uint64
	ID         uint32
	SourceNode string
	Flags      uint32
	Name       string
	Payload    []byte
}

// recall is the payload of the query.
type recall struct {
	Member  string
	Cluster clusterid.ID // the caller's
	From    string       // the caller's gossip address
}

// Recall prompts the failed members to announce themselves until ctx ends, so that a member is alive again within a
// second of the end of a partition. It costs one packet a second for each failed member, at most 32. One agent of a
// pool should call it.
func (p *Pool) Recall(ctx context.Context) {
	var last string     // name of the member that was recalled last
	var returned string // name of a member that has returned, and has not been sent the member list yet
	for ctx.Err() == nil {
		batch := nextBatch(p.failedMembers(), last)
		if len(batch) > 0 {
			last = batch[len(batch)-1].Name
		}
		p.sendRecalls(batch)
		if name, ok := p.awaitReturn(ctx, batch); ok {
			returned = name
		} else if returned != "" {
			// Those that have returned still list the members on this side as failed. One exchange with one of them
			// starts the gossip that corrects this.
			p.exchangeLists(returned, serf.StatusAlive)
			returned = ""
		}
	}
}

// recallServers recalls the failed servers whenever this agent lists no live one, until ctx ends.
func (p *Pool) recallServers(ctx context.Context) {
	isClient := func(m serf.Member) bool { return m.Tags[tagRole] != roleServer }
	for sleep(ctx, recallInterval) {
		if !p.listsLiveServer() {
			p.sendRecalls(nextBatch(slices.DeleteFunc(p.failedMembers(), isClient), ""))
		}
	}
}

func (p *Pool) listsLiveServer() bool {
	c := &p.admission.clusters
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.servers) > 0
}

// failedMembers lists the failed members, sorted by name.
func (p *Pool) failedMembers() []serf.Member {
	if !p.admission.moves.anyFailed() {
		return nil // without the cost of a list of all members
	}
	return slices.DeleteFunc(p.members(), func(m serf.Member) bool { return m.Status != serf.StatusFailed })
}

// nextBatch returns up to recallBatch of the sorted members. It begins after the name last, and wraps around.
func nextBatch(members []serf.Member, last string) []serf.Member {
	start := max(0, slices.IndexFunc(members, func(m serf.Member) bool { return m.Name > last }))
	rotated := slices.Concat(members[start:], members[:start])
	return rotated[:min(len(rotated), recallBatch)]
}

// awaitReturn waits for up to recallInterval until one of the members is no longer failed, and returns its name.
func (p *Pool) awaitReturn(ctx context.Context, members []serf.Member) (name string, ok bool) {
	if len(members) == 0 {
		sleep(ctx, recallInterval)
		return "", false
	}
	for waited := time.Duration(0); waited < recallInterval && sleep(ctx, recallPoll); waited += recallPoll {
		for _, m := range members {
			if !p.admission.moves.isFailed(m.Name) {
				return m.Name, true
			}
		}
	}
	return "", false
}

// sleep waits for d, and reports whether ctx lasted that long.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

func (p *Pool) sendRecalls(members []serf.Member) {
	for _, m := range members {
		if err := p.sendRecall(m); err != nil {
			p.log.Debug("could not recall a failed member", "member", m.Name, "error", err)
		}
	}
}

func (p *Pool) sendRecall(m serf.Member) error {
	payload, err := p.codec.Encode(recall{Member: m.Name, Cluster: p.Cluster(), From: p.self})
	if err != nil {
		return err
	}
	// serf drops a query with an old Lamport time. That of the latest query is recent, and advances no member's clock.
	latest, err := p.latestTime(queryClock)
	if err != nil {
		return err
	}
	query, err := p.codec.Encode(directQuery{
		LTime: latest, ID: rand.Uint32(), SourceNode: p.admission.self,
		Flags: queryNoBroadcast, Name: recallQueryName, Payload: payload,
	})
	if err != nil {
		return err
	}
	to := memberlist.Address{Name: m.Name, Addr: address(m)}
	return p.serf.Memberlist().SendToAddress(to, append([]byte{serfQueryType}, query...))
}

// receiveRecall queues the caller of a query that recalls this agent. If the queue is full, the caller will repeat it.
func (p *Pool) receiveRecall(q *serf.Query) {
	if q.Name != recallQueryName {
		return
	}
	var r recall
	if err := p.codec.Decode(q.Payload, &r); err != nil {
		return
	}
	if r.Member != p.admission.self || r.Cluster != p.Cluster() {
		return // this agent merely has the member's address
	}
	from, err := netip.ParseAddrPort(r.From)
	if err != nil {
		return
	}
	select {
	case p.recallers <- serf.Member{Name: q.SourceNode(), Addr: net.IP(from.Addr().AsSlice()), Port: from.Port()}:
	default:
	}
}

// serveRecalls announces this agent to each agent that recalls it, until ctx ends.
func (p *Pool) serveRecalls(ctx context.Context) {
	var responses errgroup.Group
	responses.SetLimit(maxRecallResponses)
	direct := rate.NewLimiter(rate.Every(recallPoll), 1) // all client agents may recall a server at once
	start, hasLearned := time.Now(), false
	for {
		select {
		case <-ctx.Done():
			_ = responses.Wait() // they return no error
			return
		case caller := <-p.recallers:
			wakeup.Send(p.reunited)
			learns := !hasLearned && time.Since(start) < restartWindow && p.Size() > largePool
			hasLearned = hasLearned || learns
			responses.TryGo(func() error {
				p.raiseIncarnation()
				// memberlist adds the newest broadcasts to a ping. Its gossip would not reach a caller that is listed as failed.
				p.ping(caller)
				if learns {
					if err := p.learnIncarnation(ctx, caller); err != nil { // further recalls raise the number one by one
						p.log.Debug("could not learn the incarnation number", "from", caller.Name, "error", err)
					}
				}
				if direct.Allow() || learns {
					p.sendAlive(ctx) // after a restart, the ping has no room for the announcement
				}
				return nil
			})
		}
	}
}

// raiseIncarnation queues a broadcast that overrides all earlier reports about this agent.
func (p *Pool) raiseIncarnation() {
	p.tagsMu.Lock()
	defer p.tagsMu.Unlock()
	p.broadcastTags()
}

// Reunited returns a channel that receives when a partition may have ended: this agent was recalled, or a failed server
// has returned. It must have a single reader.
func (p *Pool) Reunited() <-chan struct{} { return p.reunited }

// detectReunion signals p.reunited if e is the return of a failed server. The caller has not recorded e yet.
func (p *Pool) detectReunion(e serf.MemberEvent) {
	for _, m := range e.Members {
		if e.Type == serf.EventMemberJoin && m.Tags[tagRole] == roleServer && p.admission.moves.isFailed(m.Name) {
			wakeup.Send(p.reunited)
		}
	}
}
