package stepwise

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"time"

	"tribune/scenarios/model/agentmodel"
	"tribune/scenarios/model/apimodel"
	"tribune/scenarios/model/dnsmodel"
	"tribune/scenarios/model/outside"
	"tribune/scenarios/spec"
	"tribune/scenarios/workload/steps"
)

// A Kind is a kind of generated steps.
type Kind struct {
	Name     string
	weight   int
	Needs    string // a key that the scenario must have, if any
	generate func(*generator) step
}

// Possible reports whether a scenario has what the steps need.
func (k Kind) Possible(s *spec.Scenario) bool {
	return k.Needs == "" || k.Needs == agents && s.Topology.Agents > 0 || k.Needs == acls && s.HasACLs()
}

// The values of Kind.Needs.
const agents, acls = "topology.agents", "stepwise.acls"

// mainWeight is the weight of the kinds that make up most of a run. Each phase has one at least, if the scenario does.
const mainWeight = 100

// Kinds lists the values of stepwise.kinds.
func Kinds() []Kind {
	from := func(next func(*apimodel.Generator) apimodel.Request) func(*generator) step {
		return func(g *generator) step { return g.request(next) }
	}
	plain := func(next func(*generator) spec.Step) func(*generator) step {
		return func(g *generator) step { return step{Step: next(g)} }
	}
	return []Kind{
		{"keys", mainWeight, "", from((*apimodel.Generator).NextOnKeys)},
		{"sessions", mainWeight, "", from((*apimodel.Generator).NextOnSessions)},
		{"catalog", mainWeight, "", from((*apimodel.Generator).NextOnCatalog)},
		{"acls", mainWeight, acls, from((*apimodel.Generator).NextOnACLs)},
		{"api", 2 * mainWeight, "", from((*apimodel.Generator).Next)},
		{"registrations", mainWeight, agents, timed((*generator).registration)},
		{"dns", 2 * mainWeight, agents, plain((*generator).question)},
		{"routes", 15, "", plain((*generator).route)},
		{"ways", 10, "", plain((*generator).everyWay)},
		{"watchers", 5, "", plain((*generator).watcher)},
		{"outside", 12, agents, plain((*generator).serve)},
		{"files", 12, agents, timed((*generator).configure)},
		{"drift", 2, agents, plain((*generator).drift)},
		{"time", 4, "", probed((*generator).wait)},
		{"clocks", 2, "", probed((*generator).jump)},
		{"restarts", 3, "", probed((*generator).neutral)},
		{"restores", 2, "", probed((*generator).restore)},
		{"rotations", 1, "", plain((*generator).rotate)},
		{"links", 2, agents, (*generator).cut},
	}
}

// phaseLength is the number of steps after which a run draws another subset of its kinds (Groce et al., Swarm Testing).
const phaseLength = 100

// generator generates steps. It reads the models of the run, to refer to what exists.
type generator struct {
	*Run
	rng     *rand.Rand
	api     *apimodel.Generator
	local   agentmodel.Generator
	enabled []Kind
	queue   []func() step // generate the next steps

	zone      *dnsmodel.Zone
	zones     int
	unwritten []dnsmodel.Write
	watches   watchList
	serial    int
	nextRoute int
	// A restore would delete the tokens that agents were given since, so a run has only one of the two.
	hasSnapshot, hasTokens bool
}

func newGenerator(r *Run) *generator {
	rng := r.World.Stream("steps")
	g := &generator{
		Run:       r,
		rng:       rng,
		local:     agentmodel.Generator{Rand: rng, NodeChecks: true, Node: modelled, PlainIDs: r.Plan.Scenario.Upgrades()},
		nextRoute: rng.IntN(1000), // so that short runs do not all begin with the same routes
	}
	if r.servers != nil {
		g.api = apimodel.NewGenerator(rng, r.servers.features)
	}
	return g
}

func pick[T any](g *generator, values ...T) T { return values[g.rng.IntN(len(values))] }

func (g *generator) oneIn(n int) bool { return g.rng.IntN(n) == 0 }

// next returns the next step. In the last quarter of a run, a reload takes the place of each restart, so that checkLeaks
// meets processes that have done some work.
func (g *generator) next() step {
	s, scenario := g.draw(), &g.Plan.Scenario
	if remaining := scenario.StepCount() - g.Taken(); remaining > scenario.Stepwise.Generate/4 {
		return s
	}
	if restarts(s.Step) && s.Do != steps.Upgrade {
		s.Do = steps.Reload
	}
	s.Interrupt = ""
	return s
}

func (g *generator) draw() step {
	if !g.AllUpgraded(g.Names()) {
		return g.rollOut()
	}
	if g.enabled == nil || g.Taken()%phaseLength == 0 {
		g.beginPhase()
	}
	if len(g.queue) > 0 {
		generate := g.queue[0]
		g.queue = g.queue[1:]
		return generate()
	}
	for {
		if k := pick(g, g.enabled...); g.rng.IntN(2*mainWeight) < k.weight {
			return k.generate(g)
		}
	}
}

func (g *generator) enqueue(s spec.Step) {
	g.queue = append(g.queue, func() step { return step{Step: s} })
}

// probed follows a step with others that show what it did to the state that no read shows, such as timers and caches:
// the recent writes that were refused are sent again, and sometimes the next deadline comes.
func probed(generate func(*generator) spec.Step) func(*generator) step {
	const lookBack = 20 // steps
	return func(g *generator) step {
		s := generate(g)
		for _, rec := range g.records[max(g.Taken()-lookBack, 0):] {
			if rec.refused() {
				g.enqueue(rec.written)
			}
		}
		if s.Do != "" && g.oneIn(3) {
			g.queue = append(g.queue, func() step { return step{Step: g.wait()} })
		}
		return step{Step: s}
	}
}

// timed sometimes follows a step with others that let a timer run out which it has started in a check. Before that, the
// step is repeated, or the agent reloads or restarts.
func timed(generate func(*generator) spec.Step) func(*generator) step {
	return func(g *generator) step {
		s, began := generate(g), g.World.Now()
		if g.allows("time") && g.oneIn(6) {
			g.queue = append(g.queue, func() step { return g.outlast(s, g.agent.Timers(began)) })
		}
		return step{Step: s}
	}
}

// outlast generates the steps that timed adds to a step, which has started these timers.
func (g *generator) outlast(s spec.Step, timers []time.Duration) step {
	const removalTime = 32 * time.Second // within which the agent notices that a limit was exceeded
	if len(timers) == 0 {
		return g.draw()
	}
	timer := pick(g, timers...)
	if g.allows("restarts") && g.oneIn(4) {
		s = spec.Step{Do: pick(g, steps.Reload, steps.Restart, steps.Kill), At: modelled}
	}
	g.enqueue(s)
	g.enqueue(waitFor(timer * 9 / 10))
	if g.oneIn(2) {
		g.enqueue(waitFor(min(timer, timer/10+removalTime)))
	}
	return step{Step: waitFor(timer * pick[time.Duration](g, 5, 9) / 10)}
}

func waitFor(d time.Duration) spec.Step { return spec.Step{Wait: spec.Duration{Duration: d}} }

// allows reports whether the scenario allows a kind of steps, in any phase.
func (g *generator) allows(kind string) bool {
	kinds := g.Plan.Scenario.Stepwise.Kinds
	return len(kinds) == 0 || slices.Contains(kinds, kind)
}

// rollOut generates the steps of a cluster that still has agents of an earlier release: requests to the servers, and
// now and then an upgrade.
func (g *generator) rollOut() step {
	switch {
	case g.oneIn(60):
		old := slices.DeleteFunc(g.Names(), func(name string) bool { return g.AllUpgraded([]string{name}) })
		return step{Step: spec.Step{Do: steps.Upgrade, At: pick(g, old...)}}
	case g.oneIn(30):
		return step{Step: g.watcher()}
	}
	return g.request((*apimodel.Generator).Next)
}

// beginPhase draws the kinds of steps for the next phaseLength steps: about half of those that the scenario allows.
func (g *generator) beginPhase() {
	allowed := slices.DeleteFunc(Kinds(), func(k Kind) bool { return !k.Possible(&g.Plan.Scenario) || !g.allows(k.Name) })
	isMain := func(k Kind) bool { return k.weight >= mainWeight }
	needsMain := slices.ContainsFunc(allowed, isMain)
	for {
		g.enabled = slices.DeleteFunc(slices.Clone(allowed), func(Kind) bool { return g.oneIn(2) })
		// Without a main kind, a phase would consist of steps that are meant to be rare, such as restarts.
		lacksMain := needsMain && !slices.ContainsFunc(g.enabled, isMain)
		if len(g.enabled) > 0 && !lacksMain {
			return
		}
	}
}

// member picks an agent of the first datacenter.
func (g *generator) member() string {
	all := append([]string{""}, g.Plan.AgentNames()...)
	if len(g.Plan.ServerNames()) > 1 {
		all = append(all, steps.Follower, pick(g, g.Plan.ServerNames()...))
	}
	return pick(g, all...)
}

func (g *generator) request(next func(*apimodel.Generator) apimodel.Request) step {
	r, needed := g.api.Follow(g.servers.Sequence)
	if !needed {
		r = next(g.api)
	}
	at := g.member()
	if remote, possible := r.Remote(); r.UsesCachedToken() {
		at = ""
	} else if others := g.Plan.RemoteServers(); possible && len(others) > 0 && g.oneIn(4) {
		r, at = remote, pick(g, others...)
	}
	return stepOf(r, at)
}

// watchable generates a read that supports blocking, in the default mode.
func (g *generator) watchable() (_ steps.Line, token string) {
	if g.oneIn(4) {
		target := pick(g, "health/service/own-x", "health/service/own-y?passing", "catalog/service/own-x?tag=a",
			"health/node/"+modelled, "catalog/node-services/"+modelled, "health/overview/services", "health/overview/nodes",
			"health/overview/problems", "health/overview/instances?service=model-web", "session/overview", "connect/ca/roots")
		return steps.LineOf(get("/v1/" + target)), ""
	}
	g.api.Follow(g.servers.Sequence) // learns the current IDs; a read has no use for the removal that it may return
	s := stepOf(g.api.Watch(), "")
	return steps.LineOf(s.Step).Without(modeParams...), s.Token
}

func (g *generator) everyWay() spec.Step {
	if g.agent != nil && g.oneIn(5) {
		return g.similarReads()
	}
	if g.Plan.Scenario.HasACLs() && len(g.Plan.RemoteServers()) > 0 && g.oneIn(2) {
		return spec.Step{HTTP: "GET /v1/acl/" + pick(g, "policies", "roles", "tokens"), At: steps.All}
	}
	line, token := g.watchable()
	return spec.Step{HTTP: line.String(), At: steps.All, Token: token}
}

// similarReads generates two reads that differ in one respect, so that a cache may mistake the second for the first.
func (g *generator) similarReads() spec.Step {
	route, filter := "/v1/health/service/", "filter=Node.Node==none"
	if g.oneIn(2) {
		route, filter = "/v1/catalog/service/", "filter=Node==none"
	}
	service := "consul" // it always has instances, and they rarely change, so keeping them cached costs little
	params := []string{filter, "tag=none", "node-meta=none:none"}
	if len(g.Plan.RemoteServers()) > 0 {
		params = append(params, "dc=dc2")
	}
	if g.oneIn(3) {
		route, service = "/v1/health/service/", pick(g, "own-x", "model-web", "model-db")
		params = []string{"passing", "effective", "tag=a"}
	}
	first := spec.Step{HTTP: "GET " + route + service, At: steps.All}
	second := first
	if g.Plan.Scenario.HasACLs() && g.oneIn(4) {
		second.Token = "anonymous"
	} else {
		second.HTTP = steps.LineOf(first).With(pick(g, params...)).String()
	}
	if g.oneIn(2) {
		first, second = second, first
	}
	g.enqueue(second)
	return first
}

func (g *generator) watcher() spec.Step {
	line, token := g.watchable()
	switch others := g.Plan.RemoteServers(); {
	case g.agent != nil && g.oneIn(8):
		return spec.Step{Watch: pick(g, "/v1/agent/service/own-x", "/v1/event/list"), At: modelled}
	case len(others) > 0 && token == "" && g.oneIn(3):
		return spec.Step{Watch: line.With("dc=dc1").Target(), At: pick(g, others...)}
	}
	return spec.Step{Watch: pick(g, line, line, line.With("stale"), line.With("consistent")).Target(), At: g.member(), Token: token}
}

func (g *generator) registration() spec.Step {
	if g.oneIn(4) {
		return spec.Step{HTTP: "GET " + g.local.NextRead(), At: modelled}
	}
	c := g.local.Next(g.agent.Registry)
	return spec.Step{HTTP: "PUT " + c.Path, At: modelled, Body: string(c.Body)}
}

// question generates a question about a zone, or one of the writes that make it up.
func (g *generator) question() spec.Step {
	const maxZones = 6 // they stay, and make each list of the catalog longer
	if g.zone == nil || len(g.unwritten) == 0 && g.zones < maxZones && g.oneIn(150) {
		g.zone = dnsmodel.NewZone(g.rng, zonePrefix, 1, g.zones)
		g.zones, g.unwritten = g.zones+1, g.zone.Writes
	}
	switch {
	case len(g.unwritten) > 0 && g.oneIn(2):
		method, path, body := g.unwritten[0].Request()
		g.unwritten = g.unwritten[1:]
		return spec.Step{HTTP: method + " " + path, Body: string(body)}
	case g.oneIn(100) && g.mayGiveTokens():
		return spec.Step{Do: steps.DNSToken, At: modelled, Body: g.zone.NewRules(g.rng).String()}
	case g.oneIn(50):
		return g.load(dnsFile, string(dnsmodel.NewSettings(g.rng, 1).File()))
	}
	return spec.Step{DNS: g.zone.NewQuestion(g.rng, g.agent.dns.Settings).String(), At: modelled}
}

func (g *generator) mayGiveTokens() bool {
	g.hasTokens = g.Plan.Scenario.HasACLs() && !g.hasSnapshot
	return g.hasTokens
}

func (g *generator) serve() spec.Step {
	kinds := []string{pick(g, outside.Kinds()...)}
	for _, c := range g.agent.Checks {
		if slices.Contains(outside.Kinds(), c.Type) {
			kinds = append(kinds, c.Type, c.Type)
		}
	}
	slices.Sort(kinds)
	kind := pick(g, kinds...)
	return spec.Step{Serve: kind, Answer: pick(g, append(outside.Answers(kind), outside.Passing)...)}
}

func (g *generator) load(file, body string) spec.Step {
	return spec.Step{Do: pick(g, steps.Reload, steps.Reload, steps.Restart), At: modelled, File: file, Body: body}
}

// configure generates a change of the agent's configuration.
func (g *generator) configure() spec.Step {
	s := spec.Step{Do: steps.Reload, At: modelled}
	switch n := g.rng.IntN(12); {
	case n < 5:
		return g.load(servicesFile, g.local.NextFile(g.agent.Registry))
	case n < 9:
		return g.load(watchesFile, g.nextWatches())
	case n < 11:
		var lines []string
		for _, s := range settings() {
			if g.oneIn(3) {
				lines = append(lines, s.line)
			}
		}
		return g.load(settingsFile, strings.Join(lines, "\n"))
	default:
		s.File, s.Status = pick(g, servicesFile, watchesFile, dnsFile), http.StatusInternalServerError
		s.Body = pick(g, `{"services": [`, `{"servises": []}`, `{"watches": [{"type": "key"}]}`,
			`{"node_meta": {"a": "b"}, "check": {"name": "own-bad", "ttl": "1s", "service_id": "none"}}`)
	}
	return s
}

// nextWatches returns a file with new watches, and some of the last one's.
func (g *generator) nextWatches() string {
	all := slices.DeleteFunc(g.watches.Watches, func(watch) bool { return g.oneIn(2) })
	for range 2 {
		service := pick(g, "own-x", "own-y", "model-web")
		kinds := []watch{
			{Type: "key", Key: apimodel.KeyPrefix + pick(g, "a", "a/b")},
			{Type: "service", Service: service, Tag: pick(g, "", "a"), PassingOnly: g.oneIn(3)},
			{Type: "keyprefix", Prefix: apimodel.KeyPrefix + pick(g, "", "a/")},
			{Type: "checks", State: pick(g, "", "critical")}, {Type: "services"}, {Type: "event", Name: pick(g, "", "deploy")},
			{Type: "checks", Service: service}, {Type: "nodes"}, {Type: "connect_roots"}, {Type: "connect_leaf", Service: service},
		}
		g.serial++
		w, name := kinds[g.serial%len(kinds)], fmt.Sprint("w", g.serial)
		pick(g,
			func() { w.Args = []string{outside.HandlerCommand, name} },
			func() { w.Handler = outside.HandlerCommand + " " + name },
			func() { w.HandlerType, w.HTTP.Path = "http", outside.HandlerURL+name },
		)()
		all = append(all, w)
	}
	g.watches.Watches = all
	text, _ := json.Marshal(g.watches) // all values are plain data
	return string(text)
}

// wait goes on to just before or just after one of the models' next deadlines.
func (g *generator) wait() spec.Step {
	const margin, horizon = 400 * time.Millisecond, 70 * time.Second
	now, all := g.World.Now(), g.servers.Deadlines()
	if g.agent != nil {
		all = append(all, g.agent.Deadlines()...)
	}
	all = slices.DeleteFunc(all, func(at time.Duration) bool { return at < now || at > now+horizon })
	d := pick(g, time.Second, 6*time.Second)
	if len(all) > 0 {
		d = max(slices.Min(all)-now+pick(g, -margin, margin, 2*time.Second+margin), margin)
	}
	return waitFor(d.Round(margin / 4))
}

func (g *generator) jump() spec.Step {
	by := pick(g, 5*time.Second, 40*time.Second, 10*time.Minute, 3*time.Hour) * pick[time.Duration](g, 1, -1)
	return spec.Step{Do: steps.Jump, At: pick(g, append([]string{steps.Servers}, g.Plan.AgentNames()...)...), By: spec.Duration{Duration: by}}
}

func (g *generator) neutral() spec.Step {
	s := spec.Step{Do: pick(g, steps.Restart, steps.Kill, steps.Reload), At: g.member()}
	switch isClient := slices.Contains(g.Plan.AgentNames(), s.At); {
	case len(g.Plan.ServerNames()) > 1 && g.oneIn(3):
		return spec.Step{Do: steps.Transfer}
	case isClient: // a power failure may lose the updates of its TTL checks
	case g.oneIn(6):
		s.Do, s.File = steps.Restart, settingsFile
		s.Body = strings.Join(slices.DeleteFunc(slices.Clone(serverSettings), func(string) bool { return g.oneIn(3) }), "\n")
	case g.oneIn(2):
		g.enqueue(spec.Step{Do: pick(g, steps.Restart, steps.Power), At: pick(g, s.At, steps.Servers)})
		return spec.Step{Do: steps.Compact}
	}
	return s
}

func (g *generator) restore() spec.Step {
	if g.hasSnapshot && !g.oneIn(3) {
		return spec.Step{HTTP: "PUT /v1/snapshot", At: g.member(), Body: "{{snapshot}}"}
	}
	g.hasSnapshot = !g.hasTokens
	return spec.Step{HTTP: "GET /v1/snapshot", At: g.member(), Save: "snapshot"}
}

func (g *generator) rotate() spec.Step {
	s := spec.Step{Do: steps.RotateKey}
	if g.oneIn(2) && g.mayGiveTokens() {
		s = spec.Step{Do: steps.RotateToken, At: g.member()}
	}
	if g.oneIn(3) {
		s.Interrupt = cmp.Or(s.At, g.member(), steps.Leader)
	}
	return s
}

// cut generates a step under a fault after which the docs promise a definite result.
func (g *generator) cut() step {
	if g.oneIn(2) {
		g.queue = append(g.queue, g.loseResponse, g.loseResponse) // together they suspend the checks of time only once
		return g.loseResponse()
	}
	s := stepOf(g.api.Next(), "")
	s.Cut = modelled
	switch {
	case len(g.Plan.ServerNames()) > 1:
		s.Cut = steps.Follower
	case g.oneIn(2) && !g.Plan.Scenario.HasACLs(): // with them, the agent would wait for the servers first
		s = step{Step: g.registration()}
		s.Cut = pick(g, modelled, steps.Lost)
	case g.oneIn(2):
		wait := spec.Duration{Duration: pick(g, 2*time.Second, 15*time.Second)}
		return step{Step: spec.Step{Wait: wait, Cut: modelled}}
	}
	return s
}

// loseResponse generates a request, mostly a write, whose response is lost on one hop of its way back to a
// client agent, a follower or another datacenter.
func (g *generator) loseResponse() step {
	for g.api.Follow(g.servers.Sequence); ; {
		r := g.api.Next()
		s := stepOf(r, modelled)
		line := steps.LineOf(s.Step)
		if r.UsesCachedToken() || line.Path == steps.SnapshotPath || line.IsRead() && !g.oneIn(4) {
			continue
		}
		remote, mayBeRemote := r.Remote()
		switch others := g.Plan.RemoteServers(); {
		case mayBeRemote && len(others) > 0 && !g.oneIn(4):
			s = stepOf(remote, pick(g, others...))
		case len(g.Plan.ServerNames()) >= 3 && g.oneIn(2):
			s.At = steps.Follower
		}
		s.Cut = pick(g, steps.Lost, steps.LostAtLeader)
		return s
	}
}
