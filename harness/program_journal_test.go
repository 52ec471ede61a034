package harness_test

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"tribune/harness"
	"tribune/linearizability"
)

// journal is a small program that is a store with revisions, a log, a queue and a lock. It keeps all changes in a list.
// Node a writes the list to a file; any other node copies it from a, and serves only local reads and watches. bug names
// a deliberate bug.
type journal struct {
	node, bug string

	mu        sync.Mutex
	file      *os.File
	changes   [][]harness.Event // the events of revision i+1
	compacted int64
	changed   chan struct{} // closed by the next change or request for progress
	pokes     int           // requests for progress
	requests  int
	expires   time.Time           // the end of the lock's lease
	hidden    map[int64]time.Time // by revision: when a message that was received is offered again
}

// journalRequest is a request to a journal. Each has a connection of its own.
type journalRequest struct {
	Verb     string
	Key      string
	Prefix   bool
	Revision int64
	Txn      harness.Txn
}

type journalResponse struct {
	harness.TxnResult
	Watch   harness.WatchResponse
	Value   string
	Refusal string // why the request had no effect
}

const journalLease = 300 * time.Millisecond

func (j *journal) main() {
	j.changed, j.expires = make(chan struct{}), time.Now().Add(journalLease)
	j.hidden = map[int64]time.Time{}
	if j.node == "a" {
		j.load()
	} else {
		go j.copyFromPrimary()
	}
	l, err := net.Listen("tcp", ":1")
	exitOn(err)
	for {
		conn, err := l.Accept()
		exitOn(err)
		go j.serve(conn)
	}
}

func exitOn(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// load reads the file, up to a line that a power failure has damaged.
func (j *journal) load() {
	var err error
	j.file, err = os.OpenFile("journal", os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600)
	exitOn(err)
	size := 0
	for lines := bufio.NewReader(j.file); ; {
		var events []harness.Event
		line, err := lines.ReadBytes('\n')
		if err != nil || json.Unmarshal(line, &events) != nil {
			break
		}
		j.changes, size = append(j.changes, events), size+len(line)
	}
	if j.bug == "forgets at a restart" {
		j.changes, size = nil, 0
	}
	exitOn(errors.Join(j.file.Truncate(int64(size)), j.file.Sync()))
}

func (j *journal) copyFromPrimary() {
	for ; ; time.Sleep(100 * time.Millisecond) {
		// The timeout replaces a connection that a fault has cut without notice.
		ctx, cancel := context.WithTimeout(context.Background(), 500*time.Millisecond)
		_ = callJournal(ctx, "a", journalRequest{Verb: "watch", Prefix: true, Key: "replica", Revision: j.revision() + 1},
			func(r journalResponse) {
				j.mu.Lock()
				defer j.mu.Unlock()
				events := r.Watch.Events
				switch {
				case len(events) == 0 || j.bug == "replica stops" && j.revision() >= 3:
				case j.bug == "replica ignores changes" && j.revision()%2 == 1:
					j.commit(nil)
				default:
					j.commit(events)
				}
			}) // after an error, the next attempt resumes the copy
		cancel()
	}
}

func (j *journal) revision() int64 { return int64(len(j.changes)) }

// has reports whether the journal has a bug, and the bug affects the current request.
func (j *journal) has(bug string) bool { return j.bug == bug && j.requests%3 == 0 }

func (j *journal) commit(events []harness.Event) {
	for i := range events {
		events[i].Revision = j.revision() + 1
	}
	if j.file != nil {
		exitOn(errors.Join(json.NewEncoder(j.file).Encode(events), j.file.Sync()))
	}
	j.changes = append(j.changes, events)
	j.wake()
}

func (j *journal) put(key, value string) int64 {
	j.commit([]harness.Event{{Key: key, Value: value}})
	return j.revision()
}

func (j *journal) wake() {
	close(j.changed)
	j.changed = make(chan struct{})
}

// entry returns the state of a key at a revision. Its Revision is 0 if the key does not exist.
func (j *journal) entry(key string, revision int64) harness.Entry {
	for _, events := range slices.Backward(j.changes[:revision]) {
		for _, e := range events {
			if e.Key == key && e.Deleted {
				return harness.Entry{}
			} else if e.Key == key {
				return harness.Entry{Key: key, Value: e.Value, Revision: e.Revision}
			}
		}
	}
	return harness.Entry{}
}

func (j *journal) serve(conn net.Conn) {
	defer func() { _ = conn.Close() }() // the client notices a missing response
	var r journalRequest
	if json.NewDecoder(conn).Decode(&r) != nil {
		return
	}
	out := json.NewEncoder(conn)
	if r.Verb == "watch" {
		j.watch(r, out.Encode)
		return
	}
	j.mu.Lock()
	j.requests++
	response := j.execute(r)
	j.mu.Unlock()
	_ = out.Encode(response) // the client notices a missing response
}

func (j *journal) execute(r journalRequest) (response journalResponse) {
	switch r.Verb {
	case "txn":
		return j.txn(r.Txn)
	case "compact":
		j.compacted = max(j.compacted, r.Revision)
	case "progress":
		j.pokes++
		j.wake()
	case "append":
		return j.append(r.Key, r.Txn.Then[0].Value)
	case "dequeue":
		if e, ok := j.oldestMessage(); ok {
			j.put("taken", fmt.Sprint(e.Revision))
			response.Value = e.Value
		}
	case "receive":
		if e, ok := j.oldestMessage(); ok {
			j.hidden[e.Revision] = time.Now().Add(journalLease)
			response.Value, response.Revision = e.Value, e.Revision
		}
	case "acknowledge":
		j.put("taken", fmt.Sprint(r.Revision))
	default:
		return j.lock(r)
	}
	return response
}

func (j *journal) txn(t harness.Txn) (r journalResponse) {
	r.Revision = j.revision()
	if len(t.Then) > 0 && !slices.ContainsFunc(slices.Concat(t.Then, t.Else), writes) {
		if j.has("reads are stale") || j.has("local reads go back") && j.node != "a" {
			r.Revision = max(r.Revision-5, min(r.Revision, 1))
		}
	}
	fails := func(c harness.Condition) bool { return j.entry(c.Key, r.Revision).Revision != c.Revision }
	r.Succeeded = !slices.ContainsFunc(t.If, fails) || j.has("ignores conditions")
	steps := t.Else
	if r.Succeeded {
		steps = t.Then
	}
	var events []harness.Event
	for _, s := range steps {
		at := cmp.Or(s.Revision, r.Revision)
		if at > j.revision() {
			return journalResponse{Refusal: "future"}
		}
		if at < j.compacted && s.Revision > 0 {
			r.Refusal = "compacted"
		}
		var result harness.StepResult
		switch e := j.entry(s.Key, at); {
		case s.Kind == linearizability.Put:
			events = append(events, harness.Event{Key: s.Key, Value: s.Value})
		case e.Revision == 0:
		case s.Kind == linearizability.Delete:
			events, result.Deleted = append(events, harness.Event{Key: s.Key, Deleted: true}), true
		case j.has("damages values"):
			result.Entries = []harness.Entry{{Key: e.Key, Value: e.Value[1:], Revision: e.Revision}}
		default:
			result.Entries = []harness.Entry{e}
		}
		r.Steps = append(r.Steps, result)
	}
	if len(events) > 0 && (r.Refusal == "" || j.bug == "applies what it refuses") {
		j.commit(events)
		r.Revision = j.revision()
		if j.has("applies writes twice") {
			j.commit(slices.Clone(events))
		}
	}
	return r
}

func writes(s harness.Step) bool { return s.Kind != linearizability.Get }

// watch sends the events of each revision in one response. The key "replica" gets all events, without any bug.
func (j *journal) watch(r journalRequest, send func(any) error) {
	bug := j.bug
	j.mu.Lock()
	next, pokes := cmp.Or(r.Revision, j.revision()+1), j.pokes
	compacted := j.compacted
	j.mu.Unlock()
	switch {
	case r.Key == "replica":
		r.Key, bug = "", ""
	case next < compacted:
		_ = send(journalResponse{Refusal: "compacted"}) // the client notices a missing response
		return
	case next == compacted && bug == "compacts too much":
		next++
	}
	for first := next; ; {
		j.mu.Lock()
		changes, changed, poked := j.changes, j.changed, j.pokes > pokes
		pokes = j.pokes
		j.mu.Unlock()
		revision := int64(len(changes))
		var responses []harness.WatchResponse
		if bug == "starts at the present" {
			next = min(next, revision+1)
		}
		if bug == "reports progress early" && next <= revision {
			responses = append(responses, harness.WatchResponse{Progress: revision})
		}
		for ; next <= revision; next++ {
			events := slices.DeleteFunc(slices.Clone(changes[next-1]), func(e harness.Event) bool {
				return !r.Prefix && e.Key != r.Key && bug != "watches all keys"
			})
			response := harness.WatchResponse{Events: events}
			switch due := next == first+3; {
			case due && bug == "skips events", next > first+3 && bug == "watches hang":
			case due && bug == "repeats events":
				responses = append(responses, response, response)
			default:
				responses = append(responses, response)
			}
		}
		if bug == "reverses events" {
			slices.Reverse(responses)
		}
		if poked && (revision >= first-1 || bug == "reports progress before the start") {
			responses = append(responses, harness.WatchResponse{Progress: revision})
		}
		for _, response := range responses {
			if send(journalResponse{Watch: response}) != nil {
				return
			}
		}
		<-changed
	}
}

// append adds a message to a log or queue.
func (j *journal) append(key, value string) (r journalResponse) {
	switch {
	case j.bug == "fills up" && j.revision() >= 5:
		r.Refusal = "full"
	case j.has("drops messages"):
		r.Revision = j.put("dropped", value)
	case j.has("stores messages twice"):
		r.Revision = j.put(key, value)
		j.put(key, value)
	case j.has("invents messages"):
		j.put(key, "invented")
		r.Revision = j.put(key, value)
	case j.has("reports the next offset"):
		r.Revision = j.put(key, value) + 1
	case j.has("reports the first offset"):
		j.put(key, value)
		r.Revision = 0
	default:
		r.Revision = j.put(key, value)
	}
	return r
}

// oldestMessage returns the next message of the queue x. An event of the key "taken" has the revision of a removed one.
func (j *journal) oldestMessage() (_ harness.Event, ok bool) {
	var waiting []harness.Event
	for _, events := range j.changes {
		switch e := events[0]; e.Key {
		case "x":
			until, received := j.hidden[e.Revision]
			if !received || time.Now().After(until) && j.bug != "never offers a message again" {
				waiting = append(waiting, e)
			}
		case "taken":
			waiting = slices.DeleteFunc(waiting, func(w harness.Event) bool { return fmt.Sprint(w.Revision) == e.Value })
		}
	}
	if len(waiting) == 0 {
		return harness.Event{}, false
	}
	if j.has("takes the newest") {
		return waiting[len(waiting)-1], true
	}
	return waiting[0], true
}

// lock executes an acquire, renew or release. The token of a grant is the revision at which the key became "held".
func (j *journal) lock(request journalRequest) (r journalResponse) {
	e := j.entry(request.Key, j.revision())
	held := e.Value == "held" && time.Now().Before(j.expires)
	switch {
	case request.Verb == "acquire" && held && !j.has("grants a held lock"):
		r.Refusal = "locked"
	case request.Verb == "acquire":
		r.Revision, j.expires = j.put(request.Key, "held"), time.Now().Add(journalLease)
		if j.bug == "counts down" {
			r.Revision = -r.Revision
		}
	case !held || e.Revision != request.Revision:
	case request.Verb == "renew":
		r.Succeeded, j.expires = true, time.Now().Add(journalLease)
	default:
		j.put(request.Key, "free")
	}
	return r
}

// callJournal sends a request, and passes each response to receive.
func callJournal(ctx context.Context, node string, request journalRequest, receive func(journalResponse)) error {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", node+":1")
	if err != nil {
		return fmt.Errorf("%w: %w", harness.ErrNotApplied, err)
	}
	defer func() { _ = conn.Close() }() // an error does not affect the request
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if err := json.NewEncoder(conn).Encode(request); err != nil {
		return err
	}
	for in := json.NewDecoder(conn); ; {
		var r journalResponse
		if err := in.Decode(&r); err != nil {
			return cmp.Or(ctx.Err(), err)
		}
		switch {
		case r.Refusal == "compacted":
			return harness.ErrCompacted
		case r.Refusal == "locked":
			return harness.ErrLocked
		case r.Refusal != "":
			return fmt.Errorf("%w: %s", harness.ErrNotApplied, r.Refusal)
		}
		if receive(r); request.Verb != "watch" {
			return nil
		}
	}
}
