package workload

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/impl/host"
	"tribune/scenarios/internal/meter"
	"tribune/scenarios/machine"
	"tribune/scenarios/workload/internal/base"
	"tribune/sim/trace"
)

const (
	loopback         = "127.0.0.1"
	residentInterval = time.Second // between two writes of a resident, and between two reads
	residentTTL      = 30 * time.Second
)

// A resident is an application on the machine of an agent; see residents.
type resident struct {
	*residents
	name   string // of the machine
	member int    // its index in the meter

	resolves, holds, writes bool // its tasks

	process   int           // the number of the agent's process in which it runs
	lastWrite time.Duration // when a write last succeeded
	session   string
	confirmed time.Duration // when the session was last known to exist
}

// run performs the resident's tasks, in the process of its agent.
func (r *resident) run(ctx context.Context, n host.Network) {
	transport := &http.Transport{DialContext: n.Dial}
	defer transport.CloseIdleConnections()
	client, err := api.NewClient(&api.Config{
		Address:    net.JoinHostPort(loopback, fmt.Sprint(base.HTTPPort)),
		HttpClient: &http.Client{Transport: transport, Timeout: r.Timeout()},
	})
	if err != nil {
		r.World.Recordf(trace.Op, r.name, "", "the resident cannot start: %v", err) // nor can the KV clients, which fails the run
		return
	}
	phase := r.World.Stream(fmt.Sprint("resident ", r.name, " ", r.process)).Float64()
	var tasks sync.WaitGroup
	start := func(interval time.Duration, task func()) {
		tasks.Go(func() {
			time.Sleep(time.Duration(phase * float64(interval))) // so that residents do not run in lockstep
			task()
		})
	}
	if r.resolves {
		start(r.lookupInterval, func() { r.resolve(ctx, n) })
	}
	if r.holds {
		start(residentTTL/3, func() { r.holdSessions(client.Session()) })
	}
	if r.writes {
		start(residentInterval, func() { r.useKey(client.KV()) })
	}
	tasks.Wait()
}

// useKey writes and reads a key at a fixed rate. It does not wait for responses, which would leave the slow periods
// with the fewest samples (coordinated omission).
func (r *resident) useKey(kv *api.KV) {
	key := "resident/" + r.name
	write := func() error {
		_, err := kv.Put(&api.KVPair{Key: key, Value: []byte(r.World.Now().String())}, nil)
		if err == nil {
			r.lastWrite = r.World.Now()
		}
		return err
	}
	read := func() error {
		mode := r.Plan.Scenario.Workload.Reads
		_, _, err := kv.Get(key, &api.QueryOptions{AllowStale: mode == "stale", RequireConsistent: mode == "consistent"})
		return err
	}
	var requests sync.WaitGroup
	for r.writing {
		requests.Go(func() { r.time(meter.Request{Write: true}, write) })
		time.Sleep(residentInterval / 2)
		requests.Go(func() { r.time(meter.Request{}, read) })
		time.Sleep(residentInterval / 2)
	}
	requests.Wait()
}

// time sends a request, and passes its outcome to the meter.
func (r *resident) time(request meter.Request, send func() error) {
	request.Member = r.member
	request.Local = true
	request.Call = r.World.Now()
	request.OK = send() == nil
	request.Return = r.World.Now()
	r.Observer.Meter.AddRequest(request)
}

// holdSessions keeps a session that depends on the node's health and on a TTL, like that of api.Lock. It leaves the
// last one to expire.
func (r *resident) holdSessions(sessions *api.Session) {
	r.session = ""
	for !r.stopped {
		last := r.done()
		if err := r.keepSession(sessions); err != nil {
			time.Sleep(2 * residentInterval)
			continue
		}
		if last {
			break
		}
		time.Sleep(residentTTL / 3)
	}
	r.session = ""
}

// keepSession renews the session, and creates one if there is none.
func (r *resident) keepSession(sessions *api.Session) error {
	call := r.World.Now()
	if r.session != "" {
		renewed, _, err := sessions.Renew(r.session, nil)
		if err != nil {
			return err
		}
		if renewed == nil {
			r.Observer.Meter.SessionEnded(r.World.Now(), r.member, r.confirmed)
			r.session = ""
		}
	}
	if r.session == "" && r.writing {
		id, _, err := sessions.Create(&api.SessionEntry{TTL: residentTTL.String()}, nil)
		if err != nil {
			return err
		}
		r.session = id
		r.Observer.Meter.SessionCreated(r.member)
	}
	r.confirmed = call
	return nil
}

// resolve looks up the service machine.Job of the machine's group, whose instances run on the machines of their agents.
func (r *resident) resolve(ctx context.Context, n host.Network) {
	group := r.Machines.ByAgent[r.name].Group
	name := machine.ServiceName(machine.Job, group) + ".service"
	for id := uint16(0); !r.done(); id++ {
		sent := r.World.Now()
		found, err := lookup(ctx, n, loopback, name, id)
		l := meter.Lookup{Member: r.member, Sent: sent, Received: r.World.Now(), Failed: err != nil}
		for _, m := range r.Machines.Groups[group] {
			member, _ := r.Observer.Meter.Index(m.Agent)
			instance := meter.Instance{Member: member, Works: m.JobUp, Named: slices.Contains(found, m.Address)}
			l.Instances = append(l.Instances, instance)
		}
		r.Observer.Meter.AddLookup(l)
		time.Sleep(r.lookupInterval - (l.Received - sent))
	}
}
