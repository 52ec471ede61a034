package gossip

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"

	"tribune/impl/api"
	"tribune/impl/base/pack"
	"tribune/impl/base/system"
	"tribune/impl/base/wakeup"
)

// Each exchange of member lists carries the events of the last 512 Lamport times, however old they are. serf ignores them
// only in an agent's own join, and a member may contact a restarted agent before that. So the agent saves a digest of each
// event that it has received or ignored, and drops those events after a restart.
//
// serf's snapshot saves the Lamport time of the last event instead, and drops all events up to it. That loses new events
// whenever the pool's clock has begun again: in a rebuilt cluster, or after all agents have restarted without their saved
// times, as with an earlier release. A digest matches no new event, so the file needs no cluster ID and no removal, and
// one that is outdated or lost only lets old events through.

const (
	// eventsSuffix is added to Config.PeersFile to name the file of the digests, a JSON list with the newest last.
	eventsSuffix = ".events"
	// uniquePrefix begins the names of the events that package event fires for users. Their payloads hold a random ID. Other
	// events, such as the announcement of a restore, can recur with the same payload, and are never dropped.
	uniquePrefix = "consul:event:"
	// maxDigests leaves room for four concurrent events at each of serf's 512 Lamport times.
	maxDigests = 2048

	eventSavePause  = time.Second      // between writes, so that a burst of events shares one
	eventRetryPause = 30 * time.Second // after a write that failed
)

// An eventDigest identifies an event by its payload, which includes its name and its ID.
type eventDigest uint64

func digestOf(e api.RawEvent) eventDigest {
	sum := sha256.Sum256(e.Payload)
	return eventDigest(binary.BigEndian.Uint64(sum[:]))
}

// pastEvents remembers the pool's events across restarts.
type pastEvents struct {
	file    string
	log     *slog.Logger
	earlier map[eventDigest]bool // the events of earlier runs; read-only
	unsaved chan struct{}        // receives when digests has changed

	mu      sync.Mutex
	digests []eventDigest        // of this run and earlier ones, oldest first
	listed  map[eventDigest]bool // the elements of digests
}

// openPastEvents loads the events of earlier runs. If that fails, it logs a warning and begins without any.
func openPastEvents(file string, log *slog.Logger) *pastEvents {
	p := &pastEvents{
		file: file, log: log, unsaved: make(chan struct{}, 1),
		earlier: map[eventDigest]bool{}, listed: map[eventDigest]bool{},
	}
	digests, err := readDigests(file)
	if err != nil {
		log.Warn("could not read which events have arrived before; they may arrive again", "error", err)
	}
	for _, d := range digests {
		p.earlier[d] = true
		p.add(d)
	}
	return p
}

func readDigests(file string) ([]eventDigest, error) {
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var digests []eventDigest
	if err := json.Unmarshal(text, &digests); err != nil {
		return nil, fmt.Errorf("%s is corrupt: %w", file, err)
	}
	return digests, nil
}

// record remembers an event for later runs, and reports whether an earlier run has seen it.
func (p *pastEvents) record(e api.RawEvent) (isPast bool) {
	if !strings.HasPrefix(e.Name, uniquePrefix) {
		return false
	}
	d := digestOf(e)
	if p.add(d) {
		wakeup.Send(p.unsaved)
	}
	return p.earlier[d]
}

// add lists a digest, in place of the oldest if the list is full. It reports whether the digest is new.
func (p *pastEvents) add(d eventDigest) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.listed[d] {
		return false
	}
	if len(p.digests) == maxDigests {
		delete(p.listed, p.digests[0])
		p.digests = p.digests[1:]
	}
	p.listed[d] = true
	p.digests = append(p.digests, d)
	return true
}

// keepSaved writes the file whenever there are new events, until done is closed. It then writes what is still unsaved.
func (p *pastEvents) keepSaved(done <-chan struct{}) {
	unsaved := p.unsaved       // nil during a pause
	var pause <-chan time.Time // fires at the end of a pause
	for {
		select {
		case <-unsaved:
			unsaved = nil
			pause = time.After(p.save())
		case <-pause:
			unsaved = p.unsaved
		case <-done:
			if len(p.unsaved) > 0 {
				p.save()
			}
			return
		}
	}
}

// save writes the file, and returns the pause before the next write. After a failure, the events remain unsaved.
func (p *pastEvents) save() (pause time.Duration) {
	p.mu.Lock()
	text, err := json.Marshal(p.digests)
	p.mu.Unlock()
	if err == nil {
		err = system.SaveFile(p.file, text)
	}
	if err != nil {
		p.log.Warn("could not save which events have arrived; they may arrive again after a restart", "error", err)
		wakeup.Send(p.unsaved)
		return eventRetryPause
	}
	return eventSavePause
}

// exchangeRecorder is serf's delegate, but also records the events in each exchange of member lists. serf does not report
// those that it ignores because they were fired before this agent joined.
type exchangeRecorder struct {
	memberlist.Delegate
	past  *pastEvents
	codec *pack.Codec
}

// exchangedEvents has the field of serf's messagePushPull that holds the recent events.
type exchangedEvents struct {
	Events []struct {
		LTime  uint64
		Events []struct {
			Name    string
			Payload []byte
		}
	}
}

// MergeRemoteState implements memberlist.Delegate.
func (r exchangeRecorder) MergeRemoteState(message []byte, isJoin bool) {
	r.Delegate.MergeRemoteState(message, isJoin)
	// Many pools have no events of users, and the list of a large one is costly to decode.
	if !bytes.Contains(message, []byte(uniquePrefix)) || message[0] != serfPushPullType {
		return
	}
	var state exchangedEvents
	if err := r.codec.Decode(message[1:], &state); err != nil {
		return // serf has logged it
	}
	for _, concurrent := range state.Events {
		for _, e := range concurrent.Events {
			r.past.record(api.RawEvent{Name: e.Name, Payload: e.Payload, LTime: concurrent.LTime})
		}
	}
}
