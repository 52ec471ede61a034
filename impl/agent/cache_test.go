package agent_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	capi "github.com/hashicorp/consul/api"

	"tribune/impl/config"
)

// A client agent serves cached results after it has lost its only server.
func TestCachedResponseWithoutServers(t *testing.T) {
	inWorld(t, func(w world) {
		m1, m2 := w.machine(1), w.machine(2)
		server := m1.start()
		m1.waitReady(server)
		client := m2.start(func(c *config.Config) {
			c.Server = false
			c.BootstrapExpect = 0
			c.Join.Retry = []string{"10.0.0.1"}
		})
		m2.waitReady(client)
		c := m2.client(client)
		register := func(node string) {
			if _, err := c.Catalog().Register(&capi.CatalogRegistration{Node: node, Address: "10.9.9.9",
				Service: &capi.AgentService{Service: "web"}}, nil); err != nil {
				w.Fatal(err)
			}
		}
		cached := &capi.QueryOptions{UseCache: true}
		read := func(nodes int, hit bool, age time.Duration) {
			w.Helper()
			found, meta, err := c.Health().Service("web", "", false, cached)
			if err != nil || len(found) != nodes || meta.CacheHit != hit || meta.CacheAge.Round(time.Minute) != age {
				w.Errorf("cached Health().Service(): len %d, %+v, %v; want len %d, hit %t, age %v",
					len(found), meta, err, nodes, hit, age)
			}
		}
		register("a")
		read(1, false, 0)
		read(1, true, 0)
		register("b")
		time.Sleep(time.Second)
		read(2, true, 0)
		if _, meta, err := c.Catalog().Service("web", "", cached); err != nil || meta.CacheHit {
			w.Errorf("first cached Catalog().Service() = %+v, %v; want a miss", meta, err)
		}
		if _, meta, err := c.Catalog().Services(cached); err != nil || meta.CacheHit {
			w.Errorf("first cached Services() = %+v, %v; want a miss", meta, err)
		}
		w.close(server)
		time.Sleep(10 * time.Minute)
		read(2, true, 10*time.Minute)
		if _, meta, err := c.Catalog().Services(cached); err != nil || !meta.CacheHit {
			w.Errorf("cached Services() = %+v, %v; want a hit", meta, err)
		}
		fresh := &capi.QueryOptions{UseCache: true, MaxAge: time.Minute}
		if _, _, err := c.Catalog().Services(fresh); err == nil {
			w.Error("Services() with MaxAge 1m succeeded, want an error")
		}
		fresh.StaleIfError = time.Hour
		if _, meta, err := c.Catalog().Services(fresh); err != nil || meta.CacheAge < 9*time.Minute {
			w.Errorf("cached Services() = %+v, %v; want an age of at least 9 minutes", meta, err)
		}
		if status, response, _ := m2.request(client, "GET", "/v1/health/service/web?cached&consistent",
			""); status != 400 || response != "Cannot specify ?cached with ?consistent, conflicting semantics." {
			w.Errorf("GET with ?cached&consistent = %d %s, want 400 for the conflict", status, response)
		}
		w.close(client)
	})
}

// TestReadersDoNotChangeSharedData has many clients read the same rows of the store and the same
// results of the cache at once, with options that post-process a response (near, filter,
// effective). All readers of a path must get the same response, and the race detector must stay silent.
func TestReadersDoNotChangeSharedData(t *testing.T) {
	inWorld(t, func(w world) {
		m := w.machine(1)
		a := m.start()
		m.waitReady(a)
		for i := range 20 { // services without tags: a response must not show their tags as null
			m.wantBody(a, "PUT", "/v1/catalog/register",
				fmt.Sprintf(`{"Node": "n%d", "Address": "10.9.9.9", "Service": {"Service": "web"},
				"Checks": [{"Name": "node", "Status": "passing"}, {"Name": "web", "ServiceID": "web"}]}`, i), "true")
		}
		paths := []string{
			"/v1/health/service/web?", "/v1/health/service/web?near=n3", "/v1/health/service/web?filter=Node.Node!=n2",
			"/v1/health/service/web?effective",
			"/v1/catalog/service/web?", "/v1/catalog/service/web?near=n3", "/v1/catalog/service/web?filter=Node!=n2",
			"/v1/catalog/services?", "/v1/catalog/services?filter=Node!=n2", "/v1/catalog/node/n1?",
			"/v1/catalog/node-services/n1?",
			"/v1/health/node/n2?", "/v1/health/checks/web?effective", "/v1/health/state/any?near=n2",
		}
		const readers = 6 // per path; half of them add ?cached, which only some endpoints honor
		responses := make([][readers]string, len(paths))
		var wg sync.WaitGroup
		for reader := range readers {
			option := []string{"", "&cached"}[reader%2]
			for i, path := range paths {
				wg.Go(func() {
					status, response, err := m.request(a, "GET", path+option, "")
					if responses[i][reader] = response; err != nil || status != 200 {
						w.Errorf("GET %s = %d %s, %v; want 200", path+option, status, response, err)
					}
				})
			}
		}
		wg.Wait()
		for i, path := range paths {
			for _, response := range responses[i] {
				if first := responses[i][0]; response != first || !strings.Contains(response, "web") ||
					strings.Contains(response, "Tags\":null") {
					w.Errorf("GET %s =\n%s\nwant web, no null tags, and the same as the first reader:\n%s",
						path, response, first)
				}
			}
		}
		w.close(a)
	})
}
