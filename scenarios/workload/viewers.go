package workload

import (
	"bufio"
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"

	"github.com/hashicorp/consul/api"

	"tribune/scenarios/spec"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/verdict"
	"tribune/scenarios/workload/base"
	"tribune/sim"
	"tribune/sim/trace"
)

var viewersGroup = Group{
	Key: spec.Viewers, Nodes: "ui", Most: 1,
	Does: "each change the checks of a node while they have the web UI's home page open",
}

const (
	viewEvery   = 4 * time.Second
	viewTimeout = 10 * time.Second // timeout of one iteration
	liveLimit   = 2 * time.Minute  // how long Settle waits for an iteration of each viewer to succeed
)

// viewers is the workload of clients that watch the web UI.
//
// A page may lag behind the catalog, so each write also puts a version into the output of all its
// checks, and makes at least one of them fail. A page is compared only with a health response of the same version.
type viewers struct {
	*base.Env
	base.NoResults
	nodes   []*sim.Node
	updated map[string]bool // the clients whose open page has shown their write; Settle clears it
}

func newViewers(s *base.Env) Workload {
	return &viewers{Env: s, nodes: s.AddGroup(viewersGroup), updated: map[string]bool{}}
}

// Start implements Workload.
func (w *viewers) Start() []*sim.Node {
	return w.StartClients(w.nodes, 0, func(ctx context.Context, c *base.Client) {
		c.Repeat(ctx, viewEvery, func(ctx context.Context) {
			c.Switch()
			err := viewer{c}.iterate(ctx)
			c.World.Recordf(trace.Op, c.Name, c.Endpoints[c.Current], "watch a change on the home page: %v", err)
			if err == nil {
				w.updated[c.Name] = true
			}
		})
	})
}

// Settle implements Workload.
func (w *viewers) Settle(*verdict.Recovered) {
	clear(w.updated)
	w.expectUpdates(liveLimit)
}

func (w *viewers) expectUpdates(limit time.Duration) {
	if !w.Cluster.Until(limit, func() (bool, string) { return len(w.updated) == len(w.nodes), "" }).OK {
		invariant.PageIsLive.Violate(w.World, "the open pages of only %d of %d viewers showed a change within %v",
			len(w.updated), len(w.nodes), limit)
	}
}

// viewer owns a node without an agent, with one service.
type viewer struct{ *base.Client }

func (v viewer) node() string    { return base.ExternalPrefix + "-" + v.Name }
func (v viewer) service() string { return v.node() + "-service" }

// iterate opens the page, changes the checks, and waits for the update.
func (v viewer) iterate(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, viewTimeout)
	defer cancel()
	resp, err := v.openPage(ctx)
	if err != nil {
		return err
	}
	defer resp.Body.Close()

	version := "(" + v.NewValue() + ")"
	if err := v.register(ctx, version); err != nil {
		return err
	}
	q := (&api.QueryOptions{RequireConsistent: true}).WithContext(ctx)
	found, _, err := v.API().Health().Service(v.service(), "", false, q)
	if err != nil {
		return err
	}
	if len(found) != 1 || len(found[0].Checks) == 0 || found[0].Checks[0].Output != version {
		return fmt.Errorf("the health response lacks version %s", version) // a delayed write may have replaced it
	}
	for events := bufio.NewReader(resp.Body); ; {
		page, err := readEvent(events)
		if err != nil {
			return err
		}
		if strings.Contains(page, version) {
			v.compare(page, found[0].Checks)
			return nil
		}
	}
}

// openPage returns when the agent has rendered the page, so that later changes arrive as updates.
func (v viewer) openPage(ctx context.Context) (*http.Response, error) {
	filter := url.QueryEscape(fmt.Sprintf("Node == %q", v.node()))
	target := fmt.Sprintf("http://%s:%d/ui/dc1/?filter=%s", v.Endpoints[v.Current], base.HTTPPort, filter)
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, target, nil)
	if err != nil {
		return nil, err
	}
	r.Header.Set("Accept", "text/event-stream")
	return (&http.Transport{DisableKeepAlives: true}).RoundTrip(r)
}

// readEvent reads a server-sent event.
func readEvent(r *bufio.Reader) (string, error) {
	var event strings.Builder
	for {
		line, err := r.ReadString('\n')
		if err != nil || line == "\n" {
			return event.String(), err
		}
		event.WriteString(line)
	}
}

func (v viewer) register(ctx context.Context, version string) error {
	statuses := []string{api.HealthCritical, api.HealthWarning, api.HealthPassing}
	checks := api.HealthChecks{{CheckID: "node"}, {CheckID: "service", ServiceID: v.service()}}
	for _, c := range checks {
		c.Status, c.Output = statuses[v.Rand.IntN(len(statuses))], version
	}
	checks[v.Rand.IntN(len(checks))].Status = statuses[v.Rand.IntN(2)]
	_, err := v.API().Catalog().Register(&api.CatalogRegistration{
		Node: v.node(), Address: "10.1.0.2", Service: &api.AgentService{Service: v.service()}, Checks: checks,
	}, (&api.WriteOptions{}).WithContext(ctx))
	return err
}

// problemHeading matches the status and the name of a problem on the page.
var problemHeading = regexp.MustCompile(`(?s)<article .*?"status (\w+)".*?<h2>.*?>(.*?)</a>`)

// compare checks a page against the checks of the instance, as evaluated by Consul's client.
func (v viewer) compare(page string, checks api.HealthChecks) {
	status := checks.AggregatedStatus()
	got, want := map[string]string{}, map[string]string{}
	for _, m := range problemHeading.FindAllStringSubmatch(page, -1) {
		got[m[2]] = m[1]
	}
	for _, c := range checks {
		switch {
		case c.Status == api.HealthPassing:
		case c.ServiceID == "":
			want[v.node()] = c.Status
		default:
			want[v.service()] = status
		}
	}
	if down := strings.Contains(page, ">down<"); !maps.Equal(got, want) || down != (status == api.HealthCritical) {
		invariant.PageAgreesWithHealth.Violate(v.World,
			"the page shows problems %v and service down = %t; the health response has problems %v and status %s",
			got, down, want, status)
	}
}
