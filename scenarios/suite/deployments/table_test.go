package deployments

import (
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"tribune/internal/progress"
	"tribune/internal/signtest"
	"tribune/internal/testenv"
	"tribune/sim/detrt/overlay"
	"tribune/sim/launch"
	"tribune/sim/launch/revision"
)

var (
	allCells  = flag.Bool("all", false, "run all cells, not only a sample")
	pairCount = flag.Int("pairs", 10, "run `N` pairs of events")
	seed      = flag.Uint64("seed", 1, "the seed that draws the pairs, and decides the course of each run")
	tested    = flag.String("revision", "", "test the agent of this commit, tag or directory")
	earlier   = flag.String("earlier", "", "fail a cell that ends better with one of these `revisions`, separated by commas")
	agentLogs = flag.Bool("logs", false, "print the course of each cell, with the logs of its agents")
)

const thisPackage = "tribune/scenarios/suite/deployments"

func TestMain(m *testing.M) {
	launch.ChildMain(map[string]launch.Main{"cell": runCell})
	if testenv.IsLong() {
		launch.Ensure(thisPackage, true)
	}
	os.Exit(m.Run())
}

// stepsOf returns the events that can happen to a layout, each with each of its targets.
func stepsOf(l layout) (all []step) {
	for _, e := range events() {
		if e.meetsLimit || e.fits != nil && !e.fits(l) {
			continue
		}
		if l.Discovery == joinHost && !e.emptiesDisk {
			continue
		}
		for _, t := range e.targets {
			if t != lastServer || l.hasThreeServers() {
				all = append(all, step{Event: e.name, Target: t})
			}
		}
	}
	return all
}

func table() (all []cell) {
	for _, l := range layouts() {
		for _, s := range stepsOf(l) {
			all = append(all, cell{Layout: l, Steps: []step{s}})
		}
	}
	return all
}

// sample returns a fixed part of the table, in which each event meets each formation. It also has the few cells in
// which only its cluster can bring a seed back.
func sample() (some []cell) {
	type meeting struct {
		formation formation
		event     string
	}
	all := table()
	rand.New(rand.NewPCG(1, 1)).Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	met := map[meeting]bool{}
	for _, c := range all {
		m := meeting{c.Layout.Formation, c.Steps[0].Event}
		if !met[m] || c.Layout == (layout{threeExpected, joinHost}) {
			met[m] = true
			some = append(some, c)
		}
	}
	return some
}

// pairs draws cells with two events. The second begins while the first lasts, or soon after it.
func pairs(n int, seed uint64) (all []cell) {
	random := rand.New(rand.NewPCG(seed, 2))
	cells := table()
	delays := []time.Duration{time.Second, 2 * time.Second, 5 * time.Second, 12 * time.Second, 25 * time.Second, 45 * time.Second}
	for range n {
		c := cells[random.IntN(len(cells))]
		steps := stepsOf(c.Layout)
		second := steps[random.IntN(len(steps))]
		second.Delay = delays[random.IntN(len(delays))]
		all = append(all, cell{Layout: c.Layout, Steps: []step{c.Steps[0], second}})
	}
	return all
}

func TestLongTable(t *testing.T) {
	testenv.Long(t)
	cells := sample()
	if *allCells {
		cells = table()
	}
	var releases []release
	for name := range strings.FieldsFuncSeq(*earlier, func(r rune) bool { return r == ',' }) {
		releases = append(releases, buildRevision(t, name))
	}
	runCells(t, cells, *seed, releases)
}

// The end of a pair depends on the timing of its events, so it is not compared with earlier releases.
func TestLongPairs(t *testing.T) {
	testenv.Long(t)
	runCells(t, pairs(*pairCount, *seed), *seed, nil)
}

// In these cells the agent is right, but the outcomes are easy to misjudge. Their course depends on the seed.
func TestLongCloseCalls(t *testing.T) {
	testenv.Long(t)
	cells := []cell{
		// A reinstalled server may have the log but no vote yet when the leader loses its disk.
		{Layout: layout{threeExpected, joinByHand}, Steps: []step{{Event: "empty-disks", Target: firstServer}}},
		// The client agents may return from a foreign cluster to their restarted server.
		{Layout: layout{devServer, joinSeed}, Steps: []step{
			{Event: "foreign-client", Target: firstServer},
			{Event: "power", Target: clientAgent, Delay: 5 * time.Second},
		}},
		// The client agents may return from an empty cluster to a server that was recovered alone, and has their data.
		{Layout: layout{firstBootstraps, joinFirst}, Steps: []step{
			{Event: "power-empty", Target: firstServer},
			{Event: "recovery-of-one", Target: lastServer, Delay: 5 * time.Second},
		}},
		// The survivor's address is so new that no client agent knows it.
		{Layout: layout{threeExpected, joinFirst}, Steps: []step{
			{Event: "foreign-server", Target: lastServer},
			{Event: "lost-servers", Target: lastServer, Delay: 2 * time.Second},
		}},
		// A new cluster is recovered before the client agents have moved to it. They then find its lost servers.
		{Layout: layout{firstBootstraps, joinByHand}, Steps: []step{
			{Event: "empty-disks", Target: firstServer},
			{Event: "lost-servers", Target: lastServer, Delay: 25 * time.Second},
		}},
		// The only server leaves, and has a new address before its client agents have joined it again.
		{Layout: layout{oneServer, joinFirst}, Steps: []step{
			{Event: "leave", Target: firstServer},
			{Event: "new-address", Target: firstServer, Delay: 5 * time.Second},
		}},
		// It leaves before they have learned its new address.
		{Layout: layout{oneServer, joinByHand}, Steps: []step{
			{Event: "new-address", Target: firstServer},
			{Event: "leave", Target: firstServer, Delay: time.Second},
		}},
		// The only address of a new server is silent for longer than that server waits.
		{Layout: layout{oneServer, joinSeed}, Steps: []step{
			{Event: "pause", Target: clientAgent},
			{Event: "overlap-leave", Target: firstServer, Delay: 5 * time.Second},
		}},
		// The only server loses its disk and follows the moved seed, all within one beat. The other client agent follows it.
		{Layout: layout{oneServer, joinSeed}, Steps: []step{
			{Event: "move", Target: clientAgent},
			{Event: "empty-disk", Target: firstServer, Delay: 12 * time.Second},
		}},
		// The second voter is paused before any beat has shown its vote.
		{Layout: layout{threeExpected, joinSeed}, Steps: []step{
			{Event: "recovery-twice", Target: firstServer},
			{Event: "long-pause", Target: lastServer, Delay: 25 * time.Second},
		}},
	}
	const seeds = 8
	for i := range uint64(seeds) {
		t.Run(fmt.Sprint(*seed+i), func(t *testing.T) { runCells(t, cells, *seed+i, nil) })
	}
}

func TestBetterEnding(t *testing.T) {
	well := result{}
	empty := result{Flaws: []string{lostData}}
	down := result{Flaws: []string{"c1 is not served"}}
	recoverable := result{Flaws: down.Flaws, AwaitsRecovery: true}
	for _, c := range []struct {
		then, now result
		want      bool
	}{
		{well, empty, true},
		{well, recoverable, true},
		{empty, down, true},
		{well, well, false},
		{empty, well, false},
		{empty, empty, false},
		{empty, recoverable, false},
		{down, empty, false},
		{result{Violations: []string{"a key is lost"}}, down, false},
	} {
		if got := c.then.isBetterThan(c.now); got != c.want {
			t.Errorf("%+v.isBetterThan(%+v) = %t, want %t", c.then, c.now, got, c.want)
		}
	}
}

func TestExceedsChance(t *testing.T) {
	for _, c := range []struct {
		better, worse int
		want          bool
	}{{0, 0, false}, {9, 0, false}, {10, 0, true}, {29, 11, false}, {30, 10, true}, {0, 40, false}} {
		if got := exceedsChance(c.better, c.worse); got != c.want {
			t.Errorf("exceedsChance(%d, %d) = %t, want %t", c.better, c.worse, got, c.want)
		}
	}
}

func runCells(t *testing.T, cells []cell, seed uint64, earlier []release) {
	current := buildRevision(t, *tested)
	for _, c := range cells {
		c.Seed = seed
		c.Logs = *agentLogs
		t.Run(c.name(), func(t *testing.T) {
			t.Parallel()
			r := current.run(t, c)
			for _, violation := range r.Violations {
				t.Error(violation)
			}
			if len(r.Flaws) > 0 {
				t.Logf("in the end: %s", strings.Join(r.Flaws, "; "))
				checkNoBetterEnding(t, c, current, r, earlier)
			}
			if t.Failed() || c.Logs {
				t.Log("\n" + strings.Join(r.Log, "\n"))
			}
		})
	}
}

// checkNoBetterEnding checks that a cell with flaws does not tend to end better with an earlier release.
func checkNoBetterEnding(t *testing.T, c cell, current release, now result, earlier []release) {
	if slices.ContainsFunc(c.Steps, func(s step) bool { return eventNamed(s.Event).splits }) {
		return
	}
	if now.AwaitsRecovery && !c.Layout.hasThreeServers() {
		// The successor of an only server waits. Releases in which it goes on alone do so during a partition too.
		return
	}
	for _, release := range earlier {
		then := release.run(t, c)
		if !then.isBetterThan(now) {
			continue
		}
		// A seed takes another course in each release, so one better ending may be luck, such as that of an election.
		better, worse := release.compareEndings(t, c, current)
		if exceedsChance(better, worse) {
			t.Errorf("the flaws are %q, want %q as with revision %s, which ends better with %d of %d seeds, and worse with %d",
				now.Flaws, then.Flaws, release.name, better, comparedSeeds, worse)
		}
	}
}

// exceedsChance is a sign test. If two releases are alike, it returns true in under 0.2 % of the comparisons.
func exceedsChance(better, worse int) bool {
	return better > worse && signtest.P(better, worse) < 0.003
}

// A release is this test binary with the agent of some revision.
type release struct {
	name   string
	binary string // "": the running one
}

// comparedSeeds is usually enough to show a regression that affects a third of the runs.
const comparedSeeds = 40

// compareEndings counts the further seeds with which a cell ends better in r than in another release, and worse.
func (r release) compareEndings(t *testing.T, c cell, other release) (better, worse int) {
	for range comparedSeeds {
		c.Seed++
		own := r.run(t, c)
		others := other.run(t, c)
		switch {
		case own.isBetterThan(others):
			better++
		case others.isBetterThan(own):
			worse++
		}
	}
	return better, worse
}

func (r release) run(t *testing.T, c cell) result {
	c.IsEarlier = r.binary != ""
	input, err := json.Marshal(c)
	if err != nil {
		t.Fatal(err)
	}
	var stderr strings.Builder
	output, err := launch.Output(t.Context(), launch.Spec{Binary: r.binary, Main: "cell", Input: input, Stderr: &stderr})
	if err != nil {
		t.Fatalf("run the cell: %v\n%s", err, &stderr)
	}
	var found result
	if err := json.Unmarshal(output, &found); err != nil {
		t.Fatalf("decode the result %q: %v", output, err)
	}
	return found
}

// buildRevision returns the release of a revision, or the current one for "".
func buildRevision(t *testing.T, name string) release {
	if name == "" {
		return release{}
	}
	dir, err := launch.ModuleDir(thisPackage)
	if err != nil {
		t.Fatal(err)
	}
	source, err := revision.Open(name, dir)
	if err != nil {
		t.Fatal(err)
	}
	const copyPath = thisPackage + "/earlier"
	copied, err := source.Copy("impl/cli", copyPath)
	if err != nil {
		t.Fatal(err)
	}
	patches := append(copied.Patches, overlay.Patch{
		Name: "earlier-command", Why: "the table runs an earlier revision", File: thisPackage + "/command_test.go",
		Old: `"tribune/impl/cli"`, New: `"` + copyPath + `/impl/cli"`,
	})
	binary, err := launch.Build(launch.Options{Package: thisPackage, Test: true, Patches: patches, Progress: progress.New(os.Stderr)})
	if err != nil {
		t.Fatal(err)
	}
	return release{name, binary}
}
