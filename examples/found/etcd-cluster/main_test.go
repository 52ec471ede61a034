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
initial-cluster-state: STATE
snapshot-count: 50
compaction-batch-limit: 2
experimental-compaction-batch-limit: 2
watch-progress-notify-interval: 500000000
experimental-watch-progress-notify-interval: 500000000
`

// member returns the program of a node. state is "new" for a founder of the cluster, and "existing" for one that joins it.
func member(node, state string) sim.Main {
	file := strings.NewReplacer("NODE", node, "STATE", state).Replace(config)
	return sim.Main{Func: main, Dir: "/data", Files: map[string]string{"etcd.yaml": file}}
}

var goals = []harness.Goal{
	{Name: "compaction", Line: `"compact tree index"`},
	{Name: "defragmentation", Line: `"defragmenting"`},
	{Name: "snapshot received", Line: `"received and saved database snapshot"`},
	{Name: "member removed", Line: `"removed member"`},
}

var deliberatePanics = []harness.Accepted{
	{Kind: "a node panics", Text: "no space left on device", Reason: "etcd stops if its disk is full"},
	{Kind: "a node panics", Text: "input/output error", Reason: "etcd stops if its disk fails"},
	{Kind: "a node panics: execute job failed", Text: "failed to save snapshot", Reason: "the same, passed on by etcd's scheduler"},
	{Kind: "a handler panics", Text: "cannot process message from removed member", Reason: "that is how etcd closes the connection"},
}

// overtakenProgress remains in v3.7.5. Its server queues a progress notification for all watches of a stream. The
// confirmation of a later watch can overtake it, and the client then gives it to that watch too. The entry
// also matches #15220, which can have the same symptom.
var overtakenProgress = harness.Accepted{
	Kind: harness.KindProgressAhead, Text: "as its first item",
	Reason: "a new watch can get a notification that was meant for the earlier ones",
}

func systems() harness.Systems {
	cluster := func(w harness.Workload) harness.System {
		return harness.System{
			Nodes:     []string{"a", "b", "c"},
			Main:      func(node string) sim.Main { return member(node, "new") },
			Workload:  w,
			Actions:   actions,
			RoleLines: map[string]string{"leader": `became leader at term (?P<term>\d+)`, "": `became follower`},
			Goals:     goals,
			Accept:    deliberatePanics,
			Disk:      simdisk.Options{Ordered: true}, // bbolt does not sync the directory of a new file
			Duration:  20 * time.Second,
			Settle:    8 * time.Second,
		}
	}
	fixedStore := cluster(store())
	fixedStore.Accept = append(fixedStore.Accept, overtakenProgress)
	return harness.Systems{
		"store": cluster(store()), "fixed store": fixedStore,
		"mutex": cluster(mutex(false)), "fenced mutex": cluster(mutex(true)),
	}
}

func TestStore(t *testing.T) {
	system := "store"
	if os.Getenv("FIXED") != "" {
		system = "fixed store"
	}
	client.Finds(t, systems(), system)
}

func TestMutex(t *testing.T) {
	system := "mutex"
	if os.Getenv("FIXED") != "" { // the mutex expires in all releases, so the control relies on its tokens
		system = "fenced mutex"
	}
	client.Finds(t, systems(), system)
}

var (
	cases  = flag.Uint64("cases", 0, "run a survey with this many cases")
	system = flag.String("system", "store", "the system of the survey")
	shrink = flag.Duration("shrink", time.Minute, "time for shrinking each of its findings; negative: none")
	folder = flag.String("folder", "", "directory in which it saves them")
)

// TestSurvey finds the bugs of docs/results/bugs-found.md#etcds-own-list. Those that no examined case shows need:
//
//   - #13766: a crash after a periodic commit in a short window. Not every divergence was traced, so it may be among them.
//   - #14370: a cluster of one member.
//   - #17529: a stream that backs up, and a compaction.
//   - #17780: a crash of all members during a compaction. It has the symptom of #14685.
//   - #18055: two snapshots in quick succession at a slow member.
//   - #19179: a crash during a compaction at a deletion. It has the symptom of #18089, which needs no crash in v3.5.2.
//   - #20271: a defragmentation during a snapshot.
//   - #20418: a pause of the leader, and a read that is retried.
//
// #15271 has no saved case, since #15248 has the same symptom in an earlier one.
func TestSurvey(t *testing.T) {
	if *cases == 0 {
		t.Skip("needs -cases")
	}
	survey, err := systems().Survey(t.Context(), *system, harness.Search{Last: *cases, Shrink: *shrink, Folder: *folder, Logf: t.Logf})
	if err != nil {
		t.Error(err)
	}
	t.Logf("\n%v", survey)
}
