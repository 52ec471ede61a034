package main

import (
	"flag"
	"os"
	"strings"
	"testing"
	"time"

	"tribune/examples/values/client"
	"tribune/harness"
	"tribune/sim"
	"tribune/sim/simdisk"
)

func TestMain(m *testing.M) { systems().Main(m) }

// config has small limits, as etcd's own robustness tests do. A release ignores the keys that it does not know.
const config = `
name: NODE
data-dir: /data/etcd
listen-client-urls: http://0.0.0.0:2379
listen-peer-urls: http://0.0.0.0:2380
advertise-client-urls: http://NODE:2379
initial-advertise-peer-urls: http://NODE:2380
initial-cluster: a=http://a:2380,b=http://b:2380,c=http://c:2380
log-level: error
snapshot-count: 50
compaction-batch-limit: 10
experimental-compaction-batch-limit: 10
watch-progress-notify-interval: 500000000
experimental-watch-progress-notify-interval: 500000000
`

func systems() harness.Systems {
	cluster := func(w harness.Workload) harness.System {
		return harness.System{
			Nodes: []string{"a", "b", "c"},
			Main: func(node string) sim.Main {
				return sim.Main{Func: main, Dir: "/data", Files: map[string]string{"etcd.yaml": strings.ReplaceAll(config, "NODE", node)}}
			},
			Workload: w,
			MayPanic: true,                           // etcd panics on purpose when its disk fails
			Disk:     simdisk.Options{Ordered: true}, // bbolt does not sync the directory of a new file
			Duration: 20 * time.Second,
			Settle:   8 * time.Second,
		}
	}
	return harness.Systems{"store": cluster(store()), "mutex": cluster(mutex(false)), "fenced mutex": cluster(mutex(true))}
}

func TestStore(t *testing.T) { client.Finds(t, systems(), "store") }

func TestMutex(t *testing.T) {
	system := "mutex"
	if os.Getenv("FIXED") != "" { // the mutex expires in all releases, so the control relies on its tokens
		system = "fenced mutex"
	}
	client.Finds(t, systems(), system)
}

var cases = flag.Uint64("cases", 0, "run a survey of the store with this many cases")

func TestSurvey(t *testing.T) {
	if *cases == 0 {
		t.Skip("needs -cases")
	}
	survey, err := systems().Survey(t.Context(), "store", harness.Search{Last: *cases, Shrink: time.Minute, Logf: t.Logf})
	if err != nil {
		t.Error(err)
	}
	t.Logf("\n%v", survey)
}
