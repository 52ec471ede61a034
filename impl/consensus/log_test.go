package consensus

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"pgregory.net/rapid"

	"tribune/harness/lab"
	"tribune/sim/simdisk"
)

// modelLog is the reference model of a log: its entries from first on.
type modelLog struct {
	first   uint64
	entries []string
}

func (s modelLog) last() uint64 { return s.first + uint64(len(s.entries)) - 1 }

func (s modelLog) String() string {
	lengths := []int{}
	for _, e := range s.entries {
		lengths = append(lengths, len(e))
	}
	return fmt.Sprintf("from %d: %v", s.first, lengths)
}

// equal reports whether a log equals the model; the first index of an empty log is ignored.
func (s modelLog) equal(model modelLog) bool {
	return slices.Equal(s.entries, model.entries) && (s.first == model.first || len(s.entries) == 0)
}

const testSegmentSize = 1024

// openTestLog opens the log in dir, with small segments.
func openTestLog(dir string) (*guard, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	log, err := openLog(dir, testSegmentSize, hclog.NewNullLogger())
	if err != nil {
		return nil, err
	}
	return newGuard(log, dir), nil
}

// newDisk moves the test to another machine, and returns its empty disk.
func newDisk(l *lab.Lab) *simdisk.Disk {
	n := len(l.Nodes())
	m := l.Machine(fmt.Sprint("m", n), fmt.Sprintf("10.0.%d.%d", n/250, n%250+1))
	m.Enter()
	return m.Disk()
}

// readLog returns the entries of a log, and checks their metadata.
func readLog(g *guard) (modelLog, error) {
	first, err := g.FirstIndex()
	if err != nil {
		return modelLog{}, err
	}
	last, err := g.LastIndex()
	if err != nil {
		return modelLog{}, err
	}
	s := modelLog{first: first}
	for i := first; i > 0 && i <= last; i++ {
		var l raft.Log
		if err := g.GetLog(i, &l); err != nil {
			return modelLog{}, fmt.Errorf("entry %d of %d to %d: %w", i, first, last, err)
		}
		if l.Index != i || l.Term != i/3 || string(l.Extensions) != "ext" {
			return modelLog{}, fmt.Errorf("entry %d is %+v", i, l)
		}
		s.entries = append(s.entries, string(l.Data))
	}
	return s, nil
}

func batchOf(first uint64, data ...string) []*raft.Log {
	var logs []*raft.Log
	for i, d := range data {
		index := first + uint64(i)
		logs = append(logs, &raft.Log{Index: index, Term: index / 3, Data: []byte(d), Extensions: []byte("ext")})
	}
	return logs
}

// change is a generated operation on the log, with the model that results from it.
type change struct {
	apply func(g *guard) error
	next  modelLog
}

// genChange generates a change for a log that equals the model.
func genChange(t *rapid.T, model modelLog, fill byte) change {
	kind := rapid.SampledFrom([]string{"store", "store", "store", "truncate end", "truncate start", "nothing"}).Draw(
		t, "change")
	switch {
	case kind == "store":
		data := []string{}
		for _, size := range rapid.SliceOfN(rapid.IntRange(0, 400), 1, 4).Draw(t, "sizes") {
			data = append(data, strings.Repeat(string(fill), size))
		}
		return change{
			func(g *guard) error { return g.StoreLogs(batchOf(model.last()+1, data...)) },
			modelLog{model.first, slices.Concat(model.entries, data)},
		}
	case kind == "truncate end" && len(model.entries) > 0:
		from := rapid.Uint64Range(model.first, model.last()).Draw(t, "from")
		return change{
			func(g *guard) error { return g.DeleteRange(from, model.last()) },
			modelLog{model.first, slices.Clone(model.entries[:from-model.first])},
		}
	case kind == "truncate start" && len(model.entries) > 0:
		to := rapid.Uint64Range(model.first, model.last()).Draw(t, "to")
		return change{
			func(g *guard) error { return g.DeleteRange(model.first, to) },
			modelLog{to + 1, slices.Clone(model.entries[to-model.first+1:])},
		}
	}
	return change{func(*guard) error { return nil }, model}
}

// interrupt makes all disk operations except reads fail after a random number of operations. In most cases
// it does nothing and returns nil.
func interrupt(t *rapid.T, disk *simdisk.Disk) (heal func()) {
	if rapid.IntRange(0, 3).Draw(t, "interrupted") > 0 {
		return nil
	}
	ops := 0
	limit := rapid.IntRange(0, 12).Draw(t, "operations")
	return disk.Fail(simdisk.FailRule{Choose: func(op, _ string) bool {
		ops++
		return ops > limit && op != "read"
	}})
}

// TestInterruptedLogEqualsModel compares a log with a slice. Any change may be interrupted by a
// disk failure (see interrupt). After that the process or the machine restarts.
func TestInterruptedLogEqualsModel(t *testing.T) {
	lab.Test(t, func(t *testing.T, l *lab.Lab) {
		rapid.Check(t, func(t *rapid.T) {
			disk := newDisk(l)
			if err := errors.Join(disk.MkdirAll("/wal", 0o700), disk.SyncDir("/")); err != nil {
				t.Fatal(err)
			}
			g, err := openTestLog("/wal")
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = g.Close() }()
			model := modelLog{first: 1}
			for i := range rapid.IntRange(1, 30).Draw(t, "changes") {
				c := genChange(t, model, 'a'+byte(i%26))
				heal := interrupt(t, disk)
				if err := c.apply(g); err == nil {
					model = c.next
				}
				if heal != nil || rapid.IntRange(0, 4).Draw(t, "restart") == 0 {
					_ = g.Close() // may fail on a disk whose writes fail
					if heal != nil {
						heal()
					}
					if rapid.Bool().Draw(t, "power fails") {
						disk.Crash()
					}
					reopened, err := openTestLog("/wal")
					if err != nil {
						t.Fatalf("openTestLog() after a restart = %v, want nil", err)
					}
					g = reopened
				}
				got, err := readLog(g)
				if err != nil {
					t.Fatal(err)
				}
				if got.equal(c.next) { // an interrupted change may or may not have happened
					model = c.next
				}
				if !got.equal(model) {
					t.Fatalf("the log holds %v, want %v or %v", got, model, c.next)
				}
			}
		})
	})
}

// TestBitFlipIsDetected flips one bit in each byte of the log's files in turn, except trailing zeros. The log then
// holds the stored entries or returns an error. Damage to the last batch may look like a crash during its write.
func TestBitFlipIsDetected(t *testing.T) { lab.Test(t, testBitFlips) }

func testBitFlips(t *testing.T, l *lab.Lab) {
	disk := newDisk(l)
	g, err := openTestLog("/wal")
	if err != nil {
		t.Fatal(err)
	}
	var stored modelLog
	stored.first = 1
	for i, d := range []string{"one", strings.Repeat("2", 500), "", strings.Repeat("4", 500), "five",
		strings.Repeat("6", 40), "seven"} {
		if err := g.StoreLogs(batchOf(uint64(i+1), d)); err != nil {
			t.Fatal(err)
		}
		stored.entries = append(stored.entries, d)
	}
	if err := g.awaitRotation(); err != nil {
		t.Fatal(err)
	}
	if err := g.Close(); err != nil {
		t.Fatal(err)
	}
	entries, err := disk.ReadDir("/wal")
	if err != nil || len(entries) != 3 {
		t.Fatalf("ReadDir() = %v, %v; want two segments and a meta file", entries, err)
	}
	detected, likeCrash := 0, 0
	for _, e := range entries {
		name := "/wal/" + e.Name()
		f, err := disk.OpenFile(name, os.O_RDWR, 0)
		if err != nil {
			t.Fatal(err)
		}
		info, err := f.Stat()
		if err != nil {
			t.Fatal(err)
		}
		original := make([]byte, info.Size())
		if _, err := f.ReadAt(original, 0); err != nil {
			t.Fatal(err)
		}
		for offset := range bytes.TrimRight(original, "\x00") {
			flipped := slices.Clone(original)
			flipped[offset] ^= 1 << (offset % 8)
			if _, err := f.WriteAt(flipped, 0); err != nil {
				t.Fatal(err)
			}
			got, err := reopenAndRead()
			switch {
			case err != nil:
				detected++
			case slices.Equal(got.entries, stored.entries): // an unused byte, such as padding
			case slices.Equal(got.entries, stored.entries[:len(stored.entries)-1]):
				likeCrash++
			default:
				t.Errorf("with bit %d of byte %d of %s flipped, the log holds %v, "+
					"want %v (possibly without its last entry) or an error",
					offset%8, offset, name, got, stored)
			}
			if _, err := f.WriteAt(original, 0); err != nil {
				t.Fatal(err)
			}
		}
	}
	if detected < 1000 || likeCrash == 0 {
		t.Errorf("%d bit flips were detected and %d looked like a crash, want at least 1000 and 1", detected, likeCrash)
	}
}

func reopenAndRead() (modelLog, error) {
	g, err := openTestLog("/wal")
	if err != nil {
		return modelLog{}, err
	}
	got, err := readLog(g)
	if cerr := g.Close(); err == nil {
		err = cerr
	}
	return got, err
}

func FuzzReadSegment(f *testing.F) {
	f.Add(make([]byte, 100))
	dir := f.TempDir()
	g, err := openTestLog(dir)
	if err != nil {
		f.Fatal(err)
	}
	for i := range uint64(4) {
		if err := g.StoreLogs(batchOf(i+1, strings.Repeat("x", int(i)*50))); err != nil {
			f.Fatal(err)
		}
	}
	if err := g.Close(); err != nil {
		f.Fatal(err)
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		f.Fatal(err)
	}
	file, err := os.Open(filepath.Join(dir, entries[0].Name()))
	if err != nil {
		f.Fatal(err)
	}
	b := make([]byte, testSegmentSize)
	if _, err := file.ReadAt(b, 0); err != nil {
		f.Fatal(err)
	}
	f.Add(b)
	f.Fuzz(func(t *testing.T, b []byte) {
		if found, err := scan(b); err == nil && found.end > len(b) {
			t.Errorf("scan() ends at byte %d, want at most %d", found.end, len(b))
		}
	})
}
