package workload

import (
	"context"
	"slices"
	"strings"

	"github.com/hashicorp/consul/api"

	"tribune/scenarios/cluster/machine"
	"tribune/scenarios/workload/base"
	"tribune/scenarios/workload/meter"
)

// failoverPrefix is the name of the residents' prepared query. It is a template: failover-job.query finds the service job.
const failoverPrefix = "failover-"

// group returns the machines whose service machine.Job the resident uses, and the name of that service.
func (r *resident) group() (machines []*machine.Machine, service string) {
	group := r.Machines.ByAgent[r.node.Name()].Group
	return r.Machines.Groups[group], machine.ServiceName(machine.Job, group)
}

// resolveService looks up the service of the resident's group.
func (r *resident) resolveService(ctx context.Context) {
	_, service := r.group()
	r.resolve(ctx, service+".service", nil, r.Observer.Meter.AddLookup)
}

// resolveQuery looks up the same service through a prepared query, which fails over to the instances on the servers of
// other datacenters.
func (r *resident) resolveQuery(ctx context.Context, queries *api.PreparedQuery) {
	for r.active() && !r.queryExists {
		if err := r.createQuery(ctx, queries); err != nil {
			base.Sleep(ctx, residentInterval)
		}
	}
	_, service := r.group()
	r.resolve(ctx, failoverPrefix+service+".query", r.Plan.RemoteServers(), r.Observer.Meter.AddFailoverLookup)
}

// createQuery creates the prepared query. Every resident that needs it tries, since any of them may be cut off.
func (r *resident) createQuery(ctx context.Context, queries *api.PreparedQuery) error {
	ctx, cancel := context.WithTimeout(ctx, r.Cluster.Timeout())
	defer cancel()
	failover := api.QueryFailoverOptions{NearestN: r.settings.Failover.Nearest, Datacenters: r.settings.Failover.Datacenters}
	_, _, err := queries.Create(&api.PreparedQueryDefinition{
		Name:     failoverPrefix,
		Template: api.QueryTemplate{Type: "name_prefix_match"},
		Service:  api.ServiceQuery{Service: "${name.suffix}", Failover: failover},
	}, (&api.WriteOptions{}).WithContext(ctx))
	if err != nil && !strings.Contains(err.Error(), "aliases an existing query") {
		return err
	}
	r.queryExists = true
	return nil
}

// resolve looks a name up at intervals, and passes each answer to record, with the true state of the group's instances
// and of those on the remote machines. It asks the agent whatever the TTL: the meter derives from the answers what
// caches would hold.
func (r *resident) resolve(ctx context.Context, name string, remote []string, record func(meter.Lookup)) {
	local, _ := r.group()
	for id := uint16(0); r.active(); id++ {
		sent := r.World.Now()
		found, ttl, err := lookupWithTTL(ctx, r.node.Stack(), loopback, name, id)
		if !r.alive() {
			return
		}
		l := meter.Lookup{Member: r.member, Sent: sent, Received: r.World.Now(), Failed: err != nil, TTL: ttl}
		l.Next = max(sent+r.lookupInterval, l.Received)
		cuts := r.World.Net().Cuts()
		instanceOn := func(host string) meter.Instance {
			reachable := host == r.node.Name() || !cuts.Separate(r.node.Name(), host)
			return meter.Instance{
				Usable: reachable && r.World.Node(host).Powered(),
				Named:  slices.Contains(found, r.Cluster.AddressOf(host)),
			}
		}
		for _, m := range local {
			instance := instanceOn(m.Agent)
			instance.Usable = instance.Usable && m.JobUp
			l.Instances = append(l.Instances, instance)
		}
		for _, host := range remote {
			instance := instanceOn(host)
			instance.Remote = true
			l.Instances = append(l.Instances, instance)
		}
		record(l)
		base.Sleep(ctx, l.Next-l.Received)
	}
}
