package simdisk_test

import (
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"tribune/impl/host"
	"tribune/netmodel"
	"tribune/sim/event"
	"tribune/sim/simdisk"
)

// fileContents returns the contents of a disk's files by name.
func fileContents(t *rapid.T, d *simdisk.Disk) map[string]string {
	all := map[string]string{}
	for _, file := range d.Inventory() {
		b, err := host.ReadFile(d, file.Path)
		must(t, err)
		all[file.Path] = string(b)
	}
	return all
}

// Changes of a name become durable in order: after a crash a name refers to a file, or to none, as it did at some
// time since its directory was synced. A renamed file never has both names.
func TestNamesAfterCrash(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		d := newDisk(rapid.Uint64().Draw(t, "seed"))
		must(t, d.MkdirAll("a", 0o700))
		must(t, d.MkdirAll("b", 0o700))
		must(t, d.SyncDir("/"))
		allNames := []string{"a/x", "a/y", "b/x", "b/y"}
		live := map[string]string{}
		history := map[string][]string{} // all files that each name referred to; "": none
		durable := map[string]int{}      // index in history of the oldest file that a crash may restore
		addToHistory := func(names ...string) {
			for _, name := range names {
				history[name] = append(history[name], live[name])
			}
		}
		addToHistory(allNames...)
		name := rapid.SampledFrom(allNames)
		for i := range rapid.IntRange(1, 25).Draw(t, "steps") {
			one, two := name.Draw(t, "one"), name.Draw(t, "two")
			_, exists := live[one]
			switch step := rapid.SampledFrom([]string{"create", "create", "rename", "remove", "sync"}).Draw(t, "step"); {
			case step == "create" && !exists:
				live[one] = fmt.Sprint(i)
				f, err := d.OpenFile(one, os.O_WRONLY|os.O_CREATE, 0o600)
				must(t, err)
				_, err = fmt.Fprint(f, live[one])
				must(t, err)
				must(t, f.Sync())
				addToHistory(one)
			case step == "rename" && exists && one != two:
				must(t, d.Rename(one, two))
				live[two] = live[one]
				delete(live, one)
				addToHistory(one, two)
			case step == "remove" && exists:
				must(t, d.Remove(one))
				delete(live, one)
				addToHistory(one)
			case step == "sync":
				must(t, d.SyncDir(path.Dir(one)))
				for name := range history {
					if path.Dir(name) == path.Dir(one) {
						durable[name] = len(history[name]) - 1
					}
				}
			}
		}
		for seed := range uint64(8) {
			c := d.Clone(seed)
			c.Crash()
			got := fileContents(t, c)
			files := map[string]string{}
			for _, name := range allNames {
				file := got[name]
				if possible := history[name][durable[name]:]; !slices.Contains(possible, file) {
					t.Fatalf("seed %d: after the crash %s refers to %q, want one of %q", seed, name, file, possible)
				}
				if other := files[file]; file != "" && other != "" {
					t.Fatalf("seed %d: after the crash %s and %s both refer to %q, want different files",
						seed, name, other, file)
				}
				files[file] = name
			}
		}
		if got := fileContents(t, d); !maps.Equal(got, live) {
			t.Fatalf("files of the original after Crash() of its clones = %q, want %q", got, live)
		}
	})
}

// TestNamesBecomeDurableSeparately tests that a crash may keep any subset of three new files in two directories,
// and that SyncDir protects only the files of its directory.
func TestNamesBecomeDurableSeparately(t *testing.T) {
	d := newDisk(1)
	must(t, d.MkdirAll("a", 0o700))
	must(t, d.MkdirAll("b", 0o700))
	must(t, d.SyncDir("/"))
	for _, name := range []string{"a/f", "a/g", "b/f"} {
		open(t, d, name, os.O_RDWR|os.O_CREATE)
	}
	survivors := func() string {
		seen := map[string]bool{}
		for seed := range uint64(64) {
			c := d.Clone(seed)
			c.Crash()
			var files []string
			for _, f := range c.Inventory() {
				files = append(files, f.Path)
			}
			seen[strings.Join(files, "+")] = true
		}
		return strings.Join(slices.Sorted(maps.Keys(seen)), " ")
	}
	if got, want := survivors(), " a/f a/f+a/g a/f+a/g+b/f a/f+b/f a/g a/g+b/f b/f"; got != want {
		t.Errorf("files after Crash() = %q, want %q", got, want)
	}
	must(t, d.SyncDir("b"))
	if got, want := survivors(), "a/f+a/g+b/f a/f+b/f a/g+b/f b/f"; got != want {
		t.Errorf("files after SyncDir(b) and Crash() = %q, want %q", got, want)
	}
}

func TestCrashesOfClonesCoverAllTornWrites(t *testing.T) {
	d := newDisk(1)
	f := open(t, d, "f", os.O_RDWR|os.O_CREATE)
	_, err := f.Write([]byte(strings.Repeat("o", 2*sector)))
	must(t, err)
	must(t, f.Sync())
	must(t, d.SyncDir("/"))
	_, err = f.WriteAt([]byte(strings.Repeat("n", 2*sector)), 0)
	must(t, err)
	seen := map[string]bool{}
	for seed := range uint64(64) {
		c := d.Clone(seed)
		c.Crash()
		b, err := host.ReadFile(c, "f")
		must(t, err)
		seen[strings.ReplaceAll(strings.ReplaceAll(string(b), strings.Repeat("o", sector), "o"), strings.Repeat("n", sector),
			"n")] = true
		second := d.Clone(seed)
		second.Crash()
		if same, err := host.ReadFile(second, "f"); err != nil || string(same) != string(b) {
			t.Fatalf("seed %d: ReadFile(f) after a second Crash() with the same seed = %q, %v; want %q",
				seed, same, err, b)
		}
	}
	if got := slices.Sorted(maps.Keys(seen)); !slices.Equal(got, []string{"nn", "no", "on", "oo"}) {
		t.Errorf("states after crashes = %v, want nn, no, on and oo", got)
	}
}

// TestLengthsAfterCrash rewrites a small file in place with the same length, and appends to a log.
func TestLengthsAfterCrash(t *testing.T) {
	d := newDisk(1)
	write := func(name string, flag int, text string) host.File {
		f := open(t, d, name, os.O_WRONLY|os.O_CREATE|flag)
		_, err := f.Write([]byte(text))
		must(t, err)
		return f
	}
	must(t, write("/small", os.O_TRUNC, "old").Sync())
	must(t, write("/log", os.O_APPEND, "1").Sync())
	must(t, d.SyncDir("/"))
	write("/small", os.O_TRUNC, "new")
	write("/log", os.O_APPEND, "2")
	write("/log", os.O_APPEND, "34")
	for _, c := range []struct{ name, want string }{{"/small", " n ne new old"}, {"/log", "1 12 123 1234"}} {
		seen := map[string]bool{}
		for seed := range uint64(512) {
			crashed := d.Clone(seed)
			crashed.Crash()
			seen[strings.TrimRight(string(crashed.Content(c.name)), "\x00")] = true
		}
		if got := strings.Join(slices.Sorted(maps.Keys(seen)), " "); got != c.want {
			t.Errorf("contents of %s after Crash() = %q, want %q", c.name, got, c.want)
		}
	}
}

// A failed sync neither makes a length durable nor removes a durable one.
func TestFailedSyncDoesNotChangeDurableLengths(t *testing.T) {
	inBubble(t, func(t *testing.T, loop *event.Loop) {
		d := simdisk.New("d", loop, discardTrace{}, 1, simdisk.Options{Sync: netmodel.Constant(time.Second)})
		f := open(t, d, "f", os.O_WRONLY|os.O_CREATE|os.O_APPEND)
		must(t, d.SyncDir("/"))
		lengths := func() string {
			seen := map[int]bool{}
			for seed := range uint64(256) {
				c := d.Clone(seed)
				c.Crash()
				seen[len(c.Content("f"))] = true
			}
			return fmt.Sprint(slices.Sorted(maps.Keys(seen)))
		}
		expect := func(when, want string) {
			t.Helper()
			if got := lengths(); got != want {
				t.Errorf("%s: possible lengths after Crash() = %s, want %s", when, got, want)
			}
		}
		write := func(text string) {
			_, err := f.Write([]byte(text))
			must(t, err)
		}
		write("ab")
		remove := d.Fail(simdisk.FailRule{Op: "sync"})
		failed, succeeded := make(chan error, 1), make(chan error, 1)
		go func() { failed <- f.Sync() }()
		synctest.Wait()
		remove()
		expect("during a sync", "[0 1 2]")
		write("c")
		time.Sleep(time.Second / 2)
		go func() { succeeded <- f.Sync() }()
		synctest.Wait()
		write("d")
		if err := <-failed; err == nil {
			t.Fatal("Sync() = nil, want the injected error")
		}
		expect("after a failed sync", "[0 1 2 3 4]")
		must(t, <-succeeded)
		expect("after a sync that began before the last write", "[3 4]")
		must(t, f.Sync())
		expect("after a sync", "[4]")
	})
}

func TestRulesUseSeparateRandomStreams(t *testing.T) {
	injections := func(withRuleOne bool) (failed []int) {
		d := newDisk(7)
		f := open(t, d, "f", os.O_RDWR|os.O_CREATE)
		if withRuleOne {
			d.Fail(simdisk.FailRule{Name: "one", Op: "write", Glob: "f", Probability: 0.5})
		}
		d.Fail(simdisk.FailRule{Name: "two", Op: "write", Glob: "f", Probability: 0.3, Err: errOther})
		for i := range 200 {
			if _, err := f.WriteAt([]byte("x"), 0); err != nil &&
				(!withRuleOne || strings.Contains(err.Error(), errOther.Error())) {
				failed = append(failed, i)
			}
		}
		return failed
	}
	baseline, withRuleOne := injections(false), injections(true)
	if len(baseline) == 0 || len(withRuleOne) == 0 || len(withRuleOne) >= len(baseline) {
		t.Fatalf("rule two failed %d writes alone and %d after rule one; want both nonzero, and fewer after rule one",
			len(baseline), len(withRuleOne))
	}
	for _, i := range withRuleOne {
		if !slices.Contains(baseline, i) {
			t.Errorf("rule two fails WriteAt number %d only if rule one exists, want a subset of %v", i, baseline)
		}
	}
}

var errOther = fmt.Errorf("the other error")

// After a crash every sector has the content that a successful sync last wrote to it, or a newer one. After a failed
// sync, later syncs skip its sectors until they are written again.
func TestSectorsAfterCrash(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		d := newDisk(rapid.Uint64().Draw(t, "seed"))
		f, err := d.OpenFile("f", os.O_RDWR|os.O_CREATE, 0o600)
		must(t, err)
		const sectors = 5
		_, err = f.Write(make([]byte, sectors*sector))
		must(t, err)
		must(t, f.Sync())
		must(t, d.SyncDir("/"))
		var possible [sectors][]byte // possible first bytes of each sector
		var dirty [sectors]bool
		for i := range possible {
			possible[i] = []byte{0}
		}
		for step := range rapid.IntRange(1, 30).Draw(t, "steps") {
			switch rapid.SampledFrom([]string{"write", "write", "sync", "fail", "kill"}).Draw(t, "step") {
			case "write":
				index := rapid.IntRange(0, sectors-1).Draw(t, "at")
				_, err := f.WriteAt([]byte{byte(step + 1)}, int64(index*sector))
				must(t, err)
				possible[index] = append(possible[index], byte(step+1))
				dirty[index] = true
			case "sync":
				must(t, f.Sync())
				for index := range possible {
					if dirty[index] {
						possible[index] = possible[index][len(possible[index])-1:]
					}
				}
				dirty = [sectors]bool{}
			case "fail":
				remove := d.Fail(simdisk.FailRule{Op: "sync"})
				if f.Sync() == nil {
					t.Fatal("Sync() = nil, want the injected error")
				}
				remove()
				dirty = [sectors]bool{}
			case "kill":
				d.Kill()
				f, err = d.OpenFile("f", os.O_RDWR, 0)
				must(t, err)
			}
		}
		for seed := range uint64(8) {
			c := d.Clone(seed)
			c.Crash()
			b, err := host.ReadFile(c, "f")
			must(t, err)
			for index, all := range possible {
				if !slices.Contains(all, b[index*sector]) {
					t.Fatalf("seed %d: sector %d is %d, want one of %v", seed, index, b[index*sector], all)
				}
			}
		}
	})
}

func TestInventory(t *testing.T) {
	d := newDisk(1)
	write := func(name string, bytes int, sync bool) {
		f, err := d.OpenFile(name, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
		must(t, err)
		_, err = f.Write(make([]byte, bytes))
		must(t, err)
		if sync {
			must(t, f.Sync())
		}
		must(t, f.Close())
	}
	must(t, d.MkdirAll("/dir", 0o700))
	must(t, d.SyncDir("/"))
	write("/dir/a", 600, true)
	must(t, d.SyncDir("/dir"))
	write("/dir/a", 10, false)
	write("/dir/b", 5, true)
	want := []simdisk.FileInfo{
		{Path: "dir/a", Size: 610, Durable: 600, Unsynced: sector},
		{Path: "dir/b", Size: 5, Durable: 5, Unnamed: true},
	}
	if got := d.Inventory(); !slices.Equal(got, want) {
		t.Errorf("Inventory() = %+v, want %+v", got, want)
	}
}
