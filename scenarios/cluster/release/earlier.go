package release

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"reflect"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"tribune/impl/api"
	"tribune/impl/config"
	"tribune/impl/consensus"
	"tribune/impl/fsm"
	"tribune/impl/store"
)

// Earlier is an agent of the linked revision. It uses only exported names that every release has, from the first
// one on.
type Earlier struct{ *linkedAgent }

// EarlierDefaults returns the default settings of the linked revision, and the current defaults for those that it lacks.
func EarlierDefaults() *config.Config {
	c := config.Default()
	convert(defaultLinkedConfig(), c)
	return c
}

// StartEarlier starts an agent of the linked revision, with those settings that the revision knows.
func StartEarlier(ctx context.Context, settings *config.Config, log *slog.Logger) (*Earlier, error) {
	c := defaultLinkedConfig()
	convert(settings, c)
	a, err := newLinkedAgent(ctx, c, log)
	if err != nil {
		return nil, err
	}
	return &Earlier{a}, nil
}

// convert copies a value to the corresponding type of the other release, by the names of the fields on the wire.
func convert(from, to any) {
	var b []byte
	handle := &codec.MsgpackHandle{WriteExt: true}
	codec.NewEncoderBytes(&b, handle).MustEncode(from)
	codec.NewDecoderBytes(b, handle).MustDecode(to)
}

func converted[T any](from any) (to T) {
	convert(from, &to)
	return to
}

// Read calls the method of the agent's server that handles a read request, such as KVGet. response is a pointer.
func (a *Earlier) Read(method string, request, response any) error {
	read := reflect.ValueOf(a.Server()).MethodByName(method)
	if !read.IsValid() {
		return fmt.Errorf("the server of %s has no method %s", Linked, method)
	}
	r := reflect.New(read.Type().In(1))
	convert(request, r.Interface())
	results := read.Call([]reflect.Value{reflect.ValueOf(context.Background()), r.Elem()})
	if err, _ := results[1].Interface().(error); err != nil {
		return err
	}
	convert(results[0].Interface(), response)
	return nil
}

// Members implements Agent.
func (a *Earlier) Members() []api.Member { return converted[[]api.Member](a.linkedAgent.Members()) }

// MembersWAN implements Agent. It returns nil for a revision without federation.
func (a *Earlier) MembersWAN() []api.Member {
	if s, ok := any(a.Server()).(interface{ MembersWAN() []linkedMember }); ok {
		return converted[[]api.Member](s.MembersWAN())
	}
	return nil
}

// Coordinate implements Agent. It returns nil for a revision that does not export it.
func (a *Earlier) Coordinate() *api.Coordinate {
	if agent, ok := any(a.linkedAgent).(interface{ Coordinate() *linkedCoordinate }); ok {
		return converted[*api.Coordinate](agent.Coordinate())
	}
	return nil
}

// Local implements Agent.
func (a *Earlier) Local() Local { return earlierLocal{a.linkedAgent.Local()} }

// Raft implements Agent.
func (a *Earlier) Raft() Raft { return earlierRaft{a.Server().Raft()} }

// State implements Agent. It loads a snapshot of the server's state machine into one of the current release.
func (a *Earlier) State() (string, *store.Txn, error) {
	var s sink
	if err := a.persist(&s); err != nil {
		return "", nil, fmt.Errorf("take a snapshot of a server of %s: %w", Linked, err)
	}
	f, err := fsm.New(slog.New(slog.DiscardHandler), func(string, time.Duration) {})
	if err == nil {
		err = f.Restore(io.NopCloser(&s))
	}
	if err != nil {
		return "", nil, fmt.Errorf("load the snapshot of a server of %s: %w", Linked, err)
	}
	digest, err := f.Digest()
	return digest, f.Store().Read(), err
}

// persist writes a snapshot. It calls the state machine directly, which a server does not export: a snapshot through
// raft would compact the log, and so change what the next release starts from.
func (a *Earlier) persist(s *sink) error {
	for _, field := range reflect.ValueOf(a.Server()).Elem().Fields() {
		if field.Type() != reflect.TypeFor[*linkedFSM]() {
			continue
		}
		snapshot, err := (*linkedFSM)(field.UnsafePointer()).Snapshot()
		if err != nil {
			return err
		}
		defer snapshot.Release()
		return snapshot.Persist(s)
	}
	return errors.New("its type Server has no field of type *fsm.FSM")
}

// sink receives a snapshot.
type sink struct{ bytes.Buffer }

func (*sink) ID() string    { return "" }
func (*sink) Cancel() error { return nil }
func (*sink) Close() error  { return nil }

type earlierLocal struct{ *linkedLocal }

func (l earlierLocal) Node() api.Node { return converted[api.Node](l.linkedLocal.Node()) }

func (l earlierLocal) Services() []api.AgentService {
	return converted[[]api.AgentService](l.linkedLocal.Services())
}

func (l earlierLocal) Checks() []api.HealthCheck {
	return converted[[]api.HealthCheck](l.linkedLocal.Checks())
}

// earlierRaft copies fields itself, since the monitor calls it too often for convert.
type earlierRaft struct{ *linkedRaft }

func (r earlierRaft) Status() consensus.Status {
	s := r.linkedRaft.Status()
	return consensus.Status{
		ID: s.ID, Leader: s.Leader, Candidate: s.Candidate, Term: s.Term,
		First: s.First, Last: s.Last, End: s.End, Committed: s.Committed, Applied: s.Applied,
	}
}

func (r earlierRaft) Vote() consensus.Vote {
	v := r.linkedRaft.Vote()
	return consensus.Vote{Term: v.Term, For: v.For}
}

func (r earlierRaft) Servers() (all []consensus.Server, err error) {
	group, err := r.linkedRaft.Servers()
	for _, s := range group {
		all = append(all, consensus.Server{ID: s.ID, Address: s.Address, Voter: s.Voter})
	}
	return all, err
}

func (r earlierRaft) Entry(index uint64) (consensus.Entry, error) {
	e, err := r.linkedRaft.Entry(index)
	return consensus.Entry{Term: e.Term, Kind: e.Kind, Command: e.Command, Data: e.Data}, err
}

// Capture uses the revision's own method, which holds up the state machine while f runs. 48a2c50 has none. There Capture
// takes raft's index, if raft has passed its whole log to the state machine. That is exact unless the schedule delays a goroutine.
func (r earlierRaft) Capture(f func(index uint64)) {
	if node, ok := any(r.linkedRaft).(interface{ Capture(func(uint64)) }); ok {
		node.Capture(f)
		return
	}
	before := r.Status()
	time.Sleep(time.Microsecond)
	if s := r.Status(); s == before && s.Applied == s.End {
		f(s.Applied)
	}
}
