//go:build unix

package agent_test

import (
	"fmt"
	"io"
	"net/http"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/consul/api"
)

// BenchmarkUI measures the web UI with 2,000 services, whose 10,000 instances run on 500 nodes. One
// instance in fifty has a critical check with a long output.
func BenchmarkUI(b *testing.B) {
	c := startCluster(b, 1)
	for n := range 500 {
		node := fmt.Sprint("node-", n)
		ops := api.TxnOps{{Node: &api.NodeTxnOp{Verb: api.NodeSet, Node: api.Node{Node: node, Address: "10.0.0.1"}}}}
		for i := 20 * n; i < 20*(n+1); i++ {
			name := fmt.Sprint("service-", i%2000)
			service := api.AgentService{ID: name, Service: name, Port: 8080, Tags: []string{"v2", "http"}}
			check := api.HealthCheck{Node: node, CheckID: name, ServiceID: name, Status: api.HealthPassing}
			if i%50 == 0 {
				check.Status, check.Output = api.HealthCritical, strings.Repeat("<p>Service Unavailable</p>", 150)
			}
			ops = append(ops,
				&api.TxnOp{Service: &api.ServiceTxnOp{Verb: api.ServiceSet, Node: node, Service: service}},
				&api.TxnOp{Check: &api.CheckTxnOp{Verb: api.CheckSet, Check: check}})
		}
		if ok, resp, _, err := c.leader.Txn().Txn(ops, nil); !ok {
			b.Fatalf("Txn(register %s) = false, %+v, %v; want true", node, resp, err)
		}
	}

	for _, page := range [][2]string{{"home", ""}, {"services", "services"}, {"search", "search?filter=service-19"}} {
		b.Run(page[0], func(b *testing.B) {
			var size int64
			before := cpuTime(b)
			for b.Loop() {
				body := c.leader.openPage(b, page[1], "text/html")
				size, _ = io.Copy(io.Discard, body)
				body.Close()
			}
			b.ReportMetric((cpuTime(b)-before).Seconds()*1000/float64(b.N), "cpu-ms/op")
			b.ReportMetric(float64(size)/1000, "kB/page")
		})
	}

	// The CPU time includes that of the clients. -benchtime 6m also covers the timeouts of the blocking queries.
	b.Run("100-open-pages", func(b *testing.B) {
		var readers sync.WaitGroup
		defer readers.Wait()
		for range 100 {
			body := c.leader.openPage(b, "", "text/event-stream")
			defer body.Close()
			readers.Go(func() { _, _ = io.Copy(io.Discard, body) })
		}
		time.Sleep(5 * time.Second) // until all queries block
		runtime.GC()
		before := cpuTime(b)
		for b.Loop() {
			time.Sleep(20 * time.Second)
		}
		b.ReportMetric(100*float64(cpuTime(b)-before)/float64(b.Elapsed()), "%core")
	})
}

func (m *member) openPage(b *testing.B, path, accept string) io.ReadCloser {
	b.Helper()
	r, err := http.NewRequest("GET", "http://"+m.HTTPAddr()+"/ui/dc1/"+path, nil)
	if err != nil {
		b.Fatal(err)
	}
	r.Header.Set("Accept", accept)
	resp, err := m.http.Do(r)
	if err != nil || resp.StatusCode != http.StatusOK {
		b.Fatalf("GET %s = %v, %v; want status 200", r.URL, resp, err)
	}
	return resp.Body
}
