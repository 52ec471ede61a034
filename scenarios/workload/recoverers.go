package workload

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path"
	"regexp"
	"strings"
	"time"

	"tribune/impl/agent"
	"tribune/impl/api"
	"tribune/impl/config"
	"tribune/scenarios/spec/invariant"
	"tribune/scenarios/workload/base"
	"tribune/sim"
	"tribune/sim/nemesis"
	"tribune/sim/simdisk"
)

var recoverersGroup = Group{
	Key: "recoverers", Nodes: "recover", Most: 1,
	Does: "run `tribune recover` on copies of the servers' disks, and start servers from them",
}

const (
	recoverEvery = 15 * time.Second
	mergeTime    = 3 * time.Second // long enough for a leader to add a server that has joined
)

// recoverers is the workload of clients that simulate the loss of a majority. They recover copies of the disks, on
// their own loopback addresses, so a recovery does not affect the cluster.
type recoverers struct {
	*base.Env
	base.NoResults
	nodes []*sim.Node
}

func newRecoverers(s *base.Env) Workload {
	return &recoverers{Env: s, nodes: s.AddGroup(recoverersGroup)}
}

// Start implements Workload.
func (r *recoverers) Start() []*sim.Node {
	return r.StartClients(r.nodes, 0, func(ctx context.Context, c *base.Client) {
		c.RepeatOnRandomAgent(ctx, recoverEvery, recoverer{c}.splitAndRecover)
	})
}

type recoverer struct{ *base.Client }

// splitAndRecover copies the servers' disks right after a write, splits the copies into two sets, and recovers
// a server from each set that is not empty. If it gets two servers, it makes one join the other.
func (r recoverer) splitAndRecover(ctx context.Context) error {
	key, err := putNewKey(ctx, r.Client)
	if err != nil {
		return err
	}
	defer os.RemoveAll("/copy")
	dirs, err := r.copyDisks()
	if err != nil {
		return err
	}
	r.Rand.Shuffle(len(dirs), func(i, j int) { dirs[i], dirs[j] = dirs[j], dirs[i] })
	split := r.Rand.IntN(len(dirs) + 1)
	var recovered []*agent.Agent
	for i, survivors := range [][]string{dirs[:split], dirs[split:]} {
		if len(survivors) == 0 {
			continue
		}
		a, output, err := startRecovered(ctx, survivors, fmt.Sprint("127.0.0.", i+1))
		var read api.KVResponse
		if err == nil {
			defer a.Close()
			recovered = append(recovered, a)
			read, err = a.Server().KVGet(ctx, api.KVRequest{Key: key})
		}
		if ctx.Err() != nil || err != nil && r.mayFailWith(err) {
			return err
		}
		r.checkRecovered(survivors, output, len(read.Entries) > 0, err)
	}
	if len(recovered) < 2 {
		return nil
	}
	if _, err := recovered[0].Server().Join(ctx, []string{recovered[1].Advertise()}); err != nil {
		return err
	}
	base.Sleep(ctx, mergeTime)
	for _, a := range recovered {
		group, err := a.Server().Raft().Servers()
		if err != nil {
			return err
		}
		r.checkSeparate(len(group))
	}
	return nil
}

// copyDisks copies each server's node ID and raft data, as a power failure would leave them, to a directory under
// /copy. It skips servers that have no raft log.
func (r recoverer) copyDisks() (dirs []string, err error) {
	for _, name := range r.Plan.ServerNames() {
		disk := r.World.Node(name).Disk().Clone(r.Rand.Uint64())
		disk.Crash()
		if disk.Content("/data/raft/wal/meta.json") == nil {
			continue
		}
		dir := path.Join("/copy", name)
		dirs = append(dirs, dir)
		err = errors.Join(err, os.MkdirAll(dir+"/raft/wal", 0o700), os.MkdirAll(dir+"/raft/snapshots", 0o700))
		for _, f := range disk.Inventory() {
			if file := strings.TrimPrefix(f.Path, "data"); file == "/node-id" || path.Dir(path.Dir(file)) == "/raft" {
				err = errors.Join(err, os.WriteFile(dir+file, withoutFreeSpace(disk, f), 0o600))
			}
		}
	}
	return dirs, err
}

// withoutFreeSpace returns the content of a file with at most 64 KiB of its preallocated part. Copying all
// the zeros of a log segment would take longer than the rest of a run.
func withoutFreeSpace(disk *simdisk.Disk, f simdisk.FileInfo) []byte {
	content := disk.TrimmedContent(f.Path)
	return append(content, make([]byte, min(f.Size-int64(len(content)), 64<<10))...)
}

// startRecovered runs tribune recover and starts the server that it chooses, at another address.
func startRecovered(ctx context.Context, survivors []string, address string) (_ *agent.Agent, output string, _ error) {
	output, err := tribune(append([]string{"recover", "-write"}, survivors...)...)
	if err != nil {
		return nil, "", err
	}
	file := regexp.MustCompile(`\S+/peers\.json`).FindString(output)
	peers, err := os.ReadFile(file)
	if err != nil {
		return nil, "", err
	}
	// If peers.json kept the old address, the server would find the original, with the same ID, and refuse to run.
	peers = regexp.MustCompile(`[0-9.]+:`).ReplaceAll(peers, []byte(address+":"))
	if err := os.WriteFile(file, peers, 0o600); err != nil {
		return nil, "", err
	}
	c := config.Default()
	c.DataDir = path.Dir(path.Dir(file))
	c.NodeName = path.Base(c.DataDir)
	c.Server = true
	c.BindAddr = address
	c.Ports.HTTP, c.Ports.DNS = -1, -1
	c.Raft.Multiplier = 1
	a, err := agent.New(ctx, c, slog.New(slog.DiscardHandler))
	return a, output, err
}

// mayFailWith reports whether a recovery is allowed to fail with this error.
func (r recoverer) mayFailWith(err error) bool {
	return strings.Contains(err.Error(), "no data to recover") || strings.Contains(err.Error(), "not in its own raft group") ||
		r.Cluster.Affected(nemesis.LosesDisk, 0, r.Plan.ServerNames()...)
}

func (r recoverer) checkRecovered(survivors []string, output string, hasWrite bool, err error) {
	if err == nil && !hasWrite && !strings.Contains(output, "may be lost") {
		err = errors.New("an acknowledged write is lost, and there was no warning")
	}
	if err != nil {
		invariant.SafeRecovery.Violate(r.World, "%s tried to recover from %v: %v", r.Name, survivors, err)
	}
}

func (r recoverer) checkSeparate(groupSize int) {
	if groupSize != 1 {
		invariant.SeparateRecoveries.Violate(r.World,
			"%s recovered two servers separately, but one has added the other to its group", r.Name)
	}
}
