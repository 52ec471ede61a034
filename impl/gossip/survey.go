package gossip

import (
	"bytes"
	"compress/lzw"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/memberlist"
	"github.com/hashicorp/serf/serf"

	"tribune/impl/api/clusterid"
	"tribune/impl/base/system"
)

// An agent must know to which cluster an address leads before it joins there, since a join cannot be undone. So it
// begins memberlist's exchange of member lists with an empty list. Agents of all releases respond with theirs, and learn
// nothing. Each way, the message is framed like a ping (tcpping.go), and holds a listHeader and its entries.
const (
	listType       = 6
	compressedType = 9        // in the WAN pool; it holds a compressed, which holds the message in LZW
	maxListSize    = 32 << 20 // above memberlist's own limit
)

type compressed struct{ Buf []byte }

type listHeader struct {
	Nodes int
	Join  bool // the receiver passes the list to NotifyMerge
}

type listEntry struct {
	Name  string
	Addr  []byte
	Port  uint16
	Meta  []byte
	State memberlist.NodeStateType
	Vsn   []uint8 // the lowest, highest and current version of memberlist's protocol, and then of serf's

	Incarnation uint32
}

const (
	// surveyBatch is how many addresses are asked at a time. A program may find thousands.
	surveyBatch = 16
	// surveyGrace is how long a survey waits for further responses once an address has led to a cluster.
	surveyGrace = time.Second
)

// A Sighting is what a survey has found at a gossip address.
type Sighting struct {
	Address string
	// Servers are the live servers that the agent there lists for its cluster. The address leads nowhere if there are
	// none, or if no agent of this datacenter has responded.
	Servers  []Server
	Cluster  clusterid.ID // clusterid.None if the servers have no ID yet
	IsServer bool         // the agent is not known to be a client agent
}

// Leads reports whether the address leads to a cluster.
func (s Sighting) Leads() bool { return len(s.Servers) > 0 }

// Survey asks agents for their clusters without joining them. The addresses are as for Join. The result has their order,
// but lacks this agent and names that cannot be resolved. Of a long list, Survey asks only a part that leads somewhere.
func (p *Pool) Survey(ctx context.Context, addresses []string) []Sighting {
	var targets []string
	seen := map[string]bool{p.self: true}
	resolved, _ := p.resolveAll(ctx, addresses) // Join reports the errors
	for _, target := range resolved {
		if !seen[target] {
			seen[target] = true
			targets = append(targets, target)
		}
	}
	var all []Sighting
	for batch := range slices.Chunk(targets, surveyBatch) {
		all = append(all, p.surveyAtOnce(ctx, batch)...)
		if slices.ContainsFunc(all, Sighting.Leads) {
			break
		}
	}
	return all
}

func (p *Pool) surveyAtOnce(ctx context.Context, targets []string) []Sighting {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	found := make([]Sighting, len(targets))
	var grace *time.Timer
	startGrace := sync.OnceFunc(func() { grace = time.AfterFunc(surveyGrace, cancel) })
	var wg sync.WaitGroup
	for i, target := range targets {
		wg.Go(func() {
			members, err := p.fetchMembers(ctx, target, nil)
			if err != nil {
				p.log.Debug("could not ask an agent for its cluster", "address", target, "error", err)
			}
			found[i] = p.sighting(target, members)
			if found[i].Leads() {
				startGrace()
			}
		})
	}
	wg.Wait()
	if grace != nil {
		grace.Stop()
	}
	return found
}

// sighting describes the agent at target by the members that it lists.
func (p *Pool) sighting(target string, members []*serf.Member) Sighting {
	s := Sighting{Address: target, IsServer: true} // behind a load balancer, no member has the address
	for _, m := range members {
		if m.Status != serf.StatusAlive {
			continue
		}
		if address(*m) == target {
			s.Cluster = clusterOf(m.Tags)
			s.IsServer = m.Tags[tagRole] == roleServer
		}
		server, ok := ServerOf(member(*m), p.admission.clusters.datacenter)
		if ok && address(*m) != p.self { // that would be an earlier run on this machine
			s.Servers = append(s.Servers, server)
		}
	}
	// An agent without an ID is about to get that of its servers.
	for i := 0; s.Cluster == clusterid.None && i < len(s.Servers); i++ {
		s.Cluster = s.Servers[i].Cluster
	}
	if s.Cluster == clusterid.Undecided {
		return Sighting{Address: target}
	}
	s.Servers = slices.DeleteFunc(s.Servers, func(server Server) bool { return s.Cluster.Conflicts(server.Cluster) })
	return s
}

// fetchMembers sends a list to the agent at target, and returns the members in its response. It is an error if this
// pool would refuse them for another reason than their cluster.
func (p *Pool) fetchMembers(ctx context.Context, target string, list []listEntry) ([]*serf.Member, error) {
	response, err := p.requestList(ctx, target, list)
	if err != nil {
		return nil, err
	}
	nodes, err := decodeList(response)
	if err != nil {
		return nil, err
	}
	members, err := p.admission.decode(nodes)
	if err == nil {
		err = p.admission.checkKind(members)
	}
	if err != nil {
		return nil, err
	}
	return members, nil
}

// requestList sends a list to the agent at target, and returns its response, unsealed.
func (p *Pool) requestList(ctx context.Context, target string, list []listEntry) ([]byte, error) {
	request, err := p.encodeList(list)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, p.settings.TCPTimeout)
	defer cancel()
	conn, err := system.Dial(ctx, "tcp", target)
	if err != nil {
		return nil, err
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() }) // at the latest when this function returns
	if _, err := conn.Write(request); err != nil {
		return nil, err
	}
	response, err := io.ReadAll(io.LimitReader(conn, maxListSize))
	if err != nil {
		return nil, err
	}
	return p.unseal(response), nil
}

func (p *Pool) encodeList(list []listEntry) ([]byte, error) {
	header, err := p.codec.Encode(listHeader{Nodes: len(list), Join: len(list) > 0})
	if err != nil {
		return nil, err
	}
	message := append([]byte{listType}, header...)
	for _, entry := range list {
		b, err := p.codec.Encode(entry)
		if err != nil {
			return nil, err
		}
		message = append(message, b...)
	}
	return p.seal(message)
}

// decompress returns the content of a compressed message, and any other message as it is.
func decompress(message []byte) ([]byte, error) {
	if len(message) == 0 || message[0] != compressedType {
		return message, nil
	}
	var c compressed
	if err := codec.NewDecoderBytes(message[1:], &codec.MsgpackHandle{}).Decode(&c); err != nil {
		return nil, err
	}
	const literalWidth = 8
	content := lzw.NewReader(bytes.NewReader(c.Buf), lzw.LSB, literalWidth)
	defer content.Close()
	return io.ReadAll(io.LimitReader(content, maxListSize))
}

func decodeList(message []byte) ([]*memberlist.Node, error) {
	entries, err := decodeEntries(message)
	var nodes []*memberlist.Node
	for _, e := range entries {
		nodes = append(nodes, &memberlist.Node{Name: e.Name, Addr: e.Addr, Port: e.Port, Meta: e.Meta, State: e.State})
	}
	return nodes, err
}

func decodeEntries(message []byte) ([]listEntry, error) {
	message, err := decompress(message)
	if err != nil {
		return nil, fmt.Errorf("decompress the list of members: %w", err)
	}
	if len(message) == 0 || message[0] != listType {
		return nil, errors.New("the response is not a list of members")
	}
	decoder := codec.NewDecoderBytes(message[1:], &codec.MsgpackHandle{})
	var header listHeader
	if err := decoder.Decode(&header); err != nil {
		return nil, fmt.Errorf("decode the list of members: %w", err)
	}
	var entries []listEntry
	for range header.Nodes {
		var e listEntry
		if err := decoder.Decode(&e); err != nil {
			return nil, fmt.Errorf("decode the list of members: %w", err)
		}
		entries = append(entries, e)
	}
	return entries, nil
}
