package gossip

import (
	"context"
	"encoding/base64"
	"fmt"
	"sync"

	"github.com/hashicorp/serf/serf"

	"tribune/impl/gossip/keyring"
)

// Keys are changed with a custom serf query instead of serf's KeyManager, which rewrites the keyring
// file in place and responds without syncing it. With KeyManager, a crash could lose every key, or an
// acknowledged key that the other members go on to use.
const (
	keyQueryName     = "tribune:keyring"
	keyQueryAttempts = 4  // maximum attempts per query, since queries and responses travel over UDP
	keyQueryBuffer   = 16 // a dropped query is repeated by its sender
	maxListedKeys    = 20 // a reply with more may exceed serf's limit of 1024 bytes
)

const textNoKeyring = "Keyring is empty (encryption not enabled)"

// keyQuery is the payload of a query, in msgpack.
type keyQuery struct {
	Op     keyring.Op
	Key    []byte
	DryRun bool
}

// keyReply is a member's response to a keyQuery.
type keyReply struct {
	Keys     [][]byte // for keyring.List; the primary key first
	Unlisted int      // number of keys that did not fit into Keys
	Error    string
}

// keys is the state of a pool's encryption.
type keys struct {
	ring     *keyring.Keyring // nil: no encryption; after Start, only serveKeys calls its methods
	enforced bool             // plaintext is rejected, so every member shares a key with this one
	queries  chan *serf.Query
	joined   chan struct{} // a member has joined
	queryMu  sync.Mutex    // serf confuses the responses to queries that start at the same time
}

func newKeys(c Config) (*keys, error) {
	ring, err := openKeyring(c)
	if err != nil {
		return nil, err
	}
	return &keys{
		ring:     ring,
		enforced: ring != nil && !c.Encryption.AcceptPlaintext,
		queries:  make(chan *serf.Query, keyQueryBuffer),
		joined:   make(chan struct{}, 1),
	}, nil
}

// enqueue passes a key query to serveKeys, unless the buffer is full. It ignores other queries.
func (k *keys) enqueue(q *serf.Query) {
	if q.Name != keyQueryName {
		return
	}
	select {
	case k.queries <- q:
	default:
	}
}

// serveKeys responds to key queries until serf has shut down. If plaintext is rejected, it also confirms the
// keyring (see keyring.Keyring.Confirm) when another member joins.
func (p *Pool) serveKeys() {
	for {
		select {
		case <-p.serf.ShutdownCh():
			return
		case <-p.keys.joined:
			if !p.keys.enforced || p.Size() < 2 {
				continue
			}
			if err := p.keys.ring.Confirm(); err != nil {
				p.log.Warn("could not save the gossip keyring", "error", err)
			}
		case q := <-p.keys.queries:
			if err := p.respondToKeyQuery(q); err != nil {
				p.log.Warn("could not respond to a keyring query", "from", q.SourceNode(), "error", err)
			}
		}
	}
}

func (p *Pool) respondToKeyQuery(q *serf.Query) error {
	var query keyQuery
	if err := p.codec.Decode(q.Payload, &query); err != nil {
		return err
	}
	var reply keyReply
	var err error
	switch {
	case p.keys.ring == nil:
		reply.Error = textNoKeyring
	case query.Op == keyring.List:
		all := p.keys.ring.Keys()
		reply.Keys = all[:min(len(all), maxListedKeys)]
		reply.Unlisted = len(all) - len(reply.Keys)
	case query.DryRun:
		err = p.keys.ring.Check(query.Op, query.Key)
	case p.superseded(q):
		return nil // if its sender still waits, it repeats the query
	default:
		p.log.Info("changing the gossip keyring", "operation", query.Op, "from", q.SourceNode())
		err = p.keys.ring.Apply(query.Op, query.Key)
	}
	if err != nil {
		reply.Error = err.Error()
	}
	payload, err := p.codec.Encode(reply)
	if err != nil {
		return err
	}
	return q.Respond(payload)
}

// superseded reports whether a query with a later Lamport time has been seen. Gossip reorders messages, and a
// member that was alone sends all its queued queries to the first peer that joins. Applying those stale
// queries could bring back a removed key.
func (p *Pool) superseded(q *serf.Query) bool {
	latest, err := p.latestTime(queryClock)
	return err == nil && uint64(q.LTime) < latest
}

// Keyring performs an operation on the keyrings of all live members. A change is sent as a dry run first, and
// is not made if any live member refuses the dry run or does not respond to it.
// The caller fills in the fields of the response that name the pool.
func (p *Pool) Keyring(ctx context.Context, r keyring.Request) keyring.Response {
	if p.keys.ring == nil {
		return keyring.Response{Error: textNoKeyring}
	}
	if r.Op == keyring.List {
		return p.queryKeys(ctx, keyQuery{Op: r.Op}, r.RelayFactor)
	}
	key, err := keyring.ParseKey(r.Key)
	if err != nil {
		return keyring.Response{Error: err.Error()}
	}
	if dryRun := p.queryKeys(ctx, keyQuery{Op: r.Op, Key: key, DryRun: true}, r.RelayFactor); dryRun.Error != "" {
		return dryRun
	}
	return p.queryKeys(ctx, keyQuery{Op: r.Op, Key: key}, r.RelayFactor)
}

// queryKeys sends a query up to keyQueryAttempts times, until all live members have responded or ctx ends.
func (p *Pool) queryKeys(ctx context.Context, query keyQuery, relayFactor uint8) keyring.Response {
	payload, err := p.codec.Encode(query)
	if err != nil {
		return keyring.Response{Error: err.Error()}
	}
	members := p.members()
	pending := map[string]bool{}
	for _, m := range members {
		if m.Status == serf.StatusAlive {
			pending[m.Name] = true
		}
	}
	replies := map[string]keyReply{}
	params := &serf.QueryParam{RelayFactor: relayFactor, Timeout: p.serf.DefaultQueryTimeout() / 2}
	for attempt := 0; attempt < keyQueryAttempts && len(pending) > 0 && ctx.Err() == nil; attempt++ {
		p.keys.queryMu.Lock()
		q, err := p.serf.Query(keyQueryName, payload, params)
		p.keys.queryMu.Unlock()
		if err != nil {
			return keyring.Response{Error: err.Error()}
		}
		stop := context.AfterFunc(ctx, q.Close)
		for r := range q.ResponseCh() {
			var reply keyReply
			if err := p.codec.Decode(r.Payload, &reply); err != nil {
				reply = keyReply{Error: "Invalid response"}
			}
			replies[r.From] = reply
			delete(pending, r.From)
			if len(pending) == 0 {
				break
			}
		}
		stop()
		q.Close()
	}
	return summarize(members, replies)
}

// summarize combines the replies of members.
func summarize(members []serf.Member, replies map[string]keyReply) keyring.Response {
	r := keyring.Response{Messages: map[string]string{}, Keys: map[string]int{}, PrimaryKeys: map[string]int{}}
	refused, unresponsive := 0, 0
	for _, m := range members {
		reply, responded := replies[m.Name]
		switch {
		case reply.Error != "":
			refused++
			r.Messages[m.Name] = reply.Error
		case reply.Unlisted > 0:
			r.Messages[m.Name] = fmt.Sprintf("Only the first %d of %d keys are listed",
				len(reply.Keys), len(reply.Keys)+reply.Unlisted)
		case responded:
		case m.Status == serf.StatusAlive:
			unresponsive++
			r.Messages[m.Name] = "No response"
		case m.Status == serf.StatusFailed:
			r.Messages[m.Name] = "Node has failed and does not receive keyring changes"
			continue
		default:
			continue
		}
		r.NumNodes++
		for i, key := range reply.Keys {
			encoded := base64.StdEncoding.EncodeToString(key)
			r.Keys[encoded]++
			if i == 0 {
				r.PrimaryKeys[encoded]++
			}
		}
	}
	switch {
	case refused > 0:
		r.Error = fmt.Sprintf("%d/%d nodes reported failure", refused, r.NumNodes)
	case unresponsive > 0:
		r.Error = fmt.Sprintf("%d/%d nodes reported success", r.NumNodes-unresponsive, r.NumNodes)
	}
	return r
}
