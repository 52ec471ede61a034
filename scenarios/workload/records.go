package workload

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"tribune/impl/api"
	"tribune/scenarios/workload/base"
)

// record holds what registrars have done to a client agent.
type record struct {
	registered map[string]*registration // the registrars' services, by ID
	current    time.Duration            // the record allows for all faults until this time
}

func newRecord() *record {
	return &record{registered: map[string]*registration{}}
}

// allowLoss records that each service may be gone.
func (r *record) allowLoss() {
	for _, reg := range r.registered {
		if !slices.Contains(reg.pending, 0) {
			reg.pending = append(reg.pending, 0)
		}
		reg.maintenanceUnknown = true
	}
}

// mismatch compares an agent's services (ports, by service ID) and checks with what the registrars have requested.
// It describes the first mismatch, or returns "".
func (r *record) mismatch(ports map[string]int, checks []api.HealthCheck) string {
	for _, id := range slices.Sorted(maps.Keys(r.registered)) {
		reg := r.registered[id]
		if !reg.allows(ports[id]) {
			return fmt.Sprintf("%s has port %d, but port %d was acknowledged last (0: not registered)", id, ports[id],
				reg.port)
		}
		on := slices.ContainsFunc(checks, func(c api.HealthCheck) bool { return c.CheckID == api.ServiceMaintenance+id })
		if on != reg.maintenance && !reg.maintenanceUnknown && len(reg.pending) == 0 {
			return fmt.Sprintf("the maintenance mode of %s is %t, want %t after the acknowledged requests", id, on,
				reg.maintenance)
		}
	}
	return ""
}

// registration is the state of a service as its registrar knows it.
type registration struct {
	port int // the last acknowledged port, or 0 if there is none or a deregistration was acknowledged since
	// pending holds the ports of requests with an unknown outcome: each may still take effect,
	// even after a later request.
	pending            []int
	maintenance        bool
	maintenanceUnknown bool // a change of the maintenance mode had an unknown outcome
}

// allows reports whether the service may currently have this port. Port 0 stands for a service that is not registered.
func (r *registration) allows(port int) bool {
	return r == nil || r.port == port || slices.Contains(r.pending, port)
}

// recordPort records the outcome of a registration with a port, or of a deregistration if port is 0.
func (r *registration) recordPort(port int, err error) {
	switch {
	case err == nil:
		r.port = port
		r.maintenance = r.maintenance && port > 0
	case !base.NotApplied(err):
		r.pending = append(r.pending, port)
	}
}

// recordMaintenance records the outcome of a request for the maintenance mode.
func (r *registration) recordMaintenance(on bool, err error) {
	if err == nil {
		r.maintenance = on
	}
	r.maintenanceUnknown = r.maintenanceUnknown || err != nil && !base.NotApplied(err)
}
