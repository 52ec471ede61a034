package overview

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"tribune/impl/api"
	"tribune/impl/api/filter"
	"tribune/impl/api/health"
	"tribune/impl/fsm/since"
	"tribune/impl/store"
)

// Problem is a node or an instance with checks of its own that do not pass.
type Problem struct {
	Node      string
	Service   string // empty for a node
	ServiceID string
	Address   string
	Status    string    // for an instance, this includes the checks of its node
	Since     time.Time // when the first of the checks that determine Status got that status; zero if unknown
	Checks    []Check   // its own checks that are not passing, the worst first
	// NodeChecks are, for an instance, the checks of its node that are not passing, the worst first.
	NodeChecks []Check `json:",omitempty"`
	// Affected are the services with an instance that depends on the checks, with the health of all
	// their instances that the request selects, before Search and Filter are applied. Those that match these
	// best come first, and then those with the fewest passing instances.
	Affected []Service
}

// problem is a Problem before the details are looked up, which happens only for one page.
type problem struct {
	node     *node
	instance *instance // nil for the node itself
	failing  []*api.HealthCheck
	sortTime time.Time // later times come first
}

// Problems lists what is not passing, the newest first. The problems of the instances on a failing
// node follow that of the node. A filter applies to each api.HealthCheck that does not pass.
// That of a node also counts as a check of each instance on the node.
func Problems(tx *store.Txn, ws store.WatchSet, r Request, canRead Permissions) (uint64, Page[Problem], error) {
	m, err := load(tx, ws, r, canRead)
	if err != nil {
		return 0, Page[Problem]{}, err
	}
	var rows []problem
	for _, n := range m.nodes {
		rows = append(rows, problemsOf(tx, n)...)
	}
	rows, err = search(rows, r, problem.texts, problem.subjects)
	if err != nil {
		return m.index, Page[Problem]{}, err
	}
	slices.SortStableFunc(rows, func(a, b problem) int { return b.sortTime.Compare(a.sortTime) })
	services := m.services()
	relevance := relevanceTo(r)
	return m.index, newPage(m, r, rows, func(p problem) Problem { return p.describe(tx, services, relevance) }), nil
}

// A relevanceFunc tells how well an instance that depends on a problem matches a search.
type relevanceFunc func(problem, instance) int

// relevanceTo returns the relevanceFunc of a valid request. It counts the matching words, and a filter as one word.
func relevanceTo(r Request) relevanceFunc {
	words := ParseWords(r.Search)
	keep, _ := filter.By[api.HealthCheck](r.Filter) // search has accepted it
	return func(p problem, i instance) int {
		matches := 0
		if len(words) > 0 {
			matches = words.Count(i.texts()...)
		}
		if r.Filter != "" {
			kept, _ := keep(i.asOwn(p.failing)) // search has evaluated the same checks
			matches += min(len(kept), 1)
		}
		return matches
	}
}

// notPassing returns the checks that do not pass.
func notPassing(checks []*api.HealthCheck) []*api.HealthCheck {
	return slices.DeleteFunc(slices.Clone(checks), func(c *api.HealthCheck) bool { return c.Status == api.HealthPassing })
}

func problemsOf(tx *store.Txn, n *node) []problem {
	var found []problem
	add := func(i *instance, checks []*api.HealthCheck) {
		if health.Worst(checks) != api.HealthPassing {
			failing := notPassing(checks)
			found = append(found, problem{n, i, failing, worstSince(tx, failing)})
		}
	}
	add(nil, n.checks)
	for k := range n.instances {
		if i := &n.instances[k]; i.status != api.HealthPassing {
			add(i, i.checks)
		}
	}
	if n.status != api.HealthPassing { // equal sort times keep the group together
		newest := slices.MaxFunc(found, func(a, b problem) int { return a.sortTime.Compare(b.sortTime) })
		for k := range found {
			found[k].sortTime = newest.sortTime
		}
	}
	return found
}

// worstSince returns the earliest time at which one of the worst checks got its status, or zero if one of
// their times is unknown. checks must not be empty.
func worstSince(tx *store.Txn, checks []*api.HealthCheck) time.Time {
	status := health.Worst(checks)
	var times []time.Time
	for _, c := range checks {
		if worstFirst(c.Status, status) == 0 {
			times = append(times, since.Check(tx, c))
		}
	}
	return slices.MinFunc(times, time.Time.Compare)
}

// dependents returns the instances whose status depends on the failing checks.
func (p problem) dependents() []instance {
	if p.instance != nil {
		return []instance{*p.instance}
	}
	return p.node.instances
}

func (p problem) texts() []string {
	var texts []string
	if p.instance == nil {
		texts = p.node.texts()
	}
	for _, i := range p.dependents() {
		texts = append(texts, i.texts()...)
	}
	return appendCauses(texts, p.failing)
}

// subjects returns the checks to which a filter applies.
func (p problem) subjects() []api.HealthCheck {
	checks := values(p.failing)
	if p.instance == nil {
		for _, i := range p.node.instances {
			checks = append(checks, i.asOwn(p.failing)...)
		}
	}
	return checks
}

// asOwn returns copies of checks that name the instance as their service.
func (i instance) asOwn(checks []*api.HealthCheck) []api.HealthCheck {
	own := values(checks)
	for k := range own {
		own[k].ServiceID = i.ID
		own[k].ServiceName = i.Service
		own[k].ServiceTags = i.Tags
	}
	return own
}

func (p problem) describe(tx *store.Txn, services map[string]*Service, relevance relevanceFunc) Problem {
	n := p.node
	out := Problem{
		Node: n.Node.Node, Address: n.Address, Status: n.status,
		Since: worstSince(tx, slices.Concat(n.checks, p.failing)), Checks: withTimes(tx, p.failing),
	}
	if i := p.instance; i != nil {
		out.Service, out.ServiceID = i.Service, i.ID
		out.Address, out.Status = Address(n.Node, i.NodeService), i.status
		out.NodeChecks = withTimes(tx, notPassing(n.checks))
	}
	matches := map[string]int{} // by service
	for _, i := range p.dependents() {
		s := services[strings.ToLower(i.Service)]
		matches[s.Name] = max(matches[s.Name], relevance(p, i))
		out.Affected = append(out.Affected, Service{Name: s.Name, Instances: s.Instances})
	}
	slices.SortFunc(out.Affected, func(a, b Service) int {
		return cmp.Or(
			cmp.Compare(matches[b.Name], matches[a.Name]),
			cmp.Compare(a.Instances.Passing, b.Instances.Passing),
			cmp.Compare(a.Name, b.Name),
		)
	})
	out.Affected = slices.CompactFunc(out.Affected, func(a, b Service) bool { return a.Name == b.Name })
	return out
}
