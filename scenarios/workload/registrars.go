package workload

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/impl/host"
	"tribune/scenarios/workload/base"
	"tribune/sim"
	"tribune/sim/nemesis"
	"tribune/sim/trace"
)

var registrarsGroup = Group{
	Key: "registrars", Nodes: "g", Most: 3, Agents: true,
	Does: "register and deregister services with client agents, and use maintenance mode",
}

// dynamicService is the service name that registrars use.
const dynamicService = "dyn"

// registrar returns a program that registers and deregisters services with agents.
func (s *services) registrar(name string) sim.Program {
	return func(ctx context.Context, h host.Host, _ *slog.Logger) error {
		rng := s.World.Stream("registrar " + name)
		clients := map[string]*api.Client{}
		for _, a := range s.Plan.AgentNames() {
			transport := &http.Transport{DialContext: h.Network().Dial, MaxIdleConnsPerHost: 1}
			c := api.DefaultNonPooledConfig()
			c.Address = net.JoinHostPort(a, fmt.Sprint(base.HTTPPort))
			c.Transport = transport
			c.HttpClient = &http.Client{Transport: s.WithRequestCounter(name, transport), Timeout: s.Cluster.Timeout()}
			client, err := api.NewClient(c)
			if err != nil {
				return err
			}
			clients[a] = client
		}
		for round := 0; ; round++ {
			base.Sleep(ctx, time.Second/2+time.Duration(rng.Int64N(int64(2*time.Second))))
			if ctx.Err() != nil {
				return nil
			}
			s.changeService(name, round, clients, rng)
		}
	}
}

// changeService registers or deregisters one service, or changes its maintenance mode. Each registrar
// has its own services, so that it knows their state.
func (s *services) changeService(registrar string, round int, clients map[string]*api.Client, rng *rand.Rand) {
	a := s.Plan.AgentNames()[rng.IntN(len(clients))]
	id := fmt.Sprintf("%s-%s-%d", dynamicService, registrar, rng.IntN(3))
	services := s.recordOf(a).registered
	agent := clients[a].Agent()
	reg := services[id]
	if reg == nil {
		reg = &registration{}
		services[id] = reg
	}
	var action string
	var err error
	switch rng.IntN(6) {
	case 0, 1, 2:
		action = fmt.Sprintf("register with port %d", round+1)
		err = agent.ServiceRegister(&api.AgentServiceRegistration{
			ID:      id,
			Name:    dynamicService,
			Port:    round + 1,
			Weights: &api.AgentWeights{Passing: round + 1, Warning: round % 3},
			Check:   &api.AgentServiceCheck{TTL: "24h", Status: api.HealthPassing},
		})
		reg.recordPort(round+1, err)
	case 3, 4:
		action = "deregister"
		err = ignoreUnknownService(agent.ServiceDeregister(id))
		reg.recordPort(0, err)
	default:
		on := reg.port > 0 && !reg.maintenance
		action = fmt.Sprintf("maintenance %t", on)
		if on {
			err = agent.EnableServiceMaintenance(id, "")
		} else {
			err = ignoreUnknownService(agent.DisableServiceMaintenance(id))
		}
		reg.recordMaintenance(on, err)
	}
	s.World.Recordf(trace.Op, registrar, a, "%s %s: %v", id, action, err)
}

// recordOf returns the record of a client agent. If the agent may have lost its disk since the last call, the record
// allows for that.
func (s *services) recordOf(agent string) *record {
	r := s.records[agent]
	// A request may have been in flight when the fault ended.
	if s.Cluster.Affected(nemesis.LosesDisk, r.current-s.Cluster.Timeout(), agent) {
		r.allowLoss()
	}
	r.current = s.World.Now()
	return r
}

// ignoreUnknownService returns err, or nil if it reports that the service does not exist.
func ignoreUnknownService(err error) error {
	if err != nil && strings.Contains(err.Error(), "Unknown service ID") {
		return nil
	}
	return err
}
