package simdisk_test

import (
	"os"
	"strings"
	"testing"

	"tribune/sim/simdisk"
)

func TestShortenOutlastsAPowerFailure(t *testing.T) {
	const size = 10_000
	var empty, partial int
	for seed := range uint64(40) {
		d := simdisk.New("d", immediateScheduler{}, discardTrace{}, seed, simdisk.Options{Ordered: true})
		f := open(t, d, "f", os.O_CREATE|os.O_RDWR).(*simdisk.File)
		fill(t, f, "a", 0, size)
		must(t, f.Sync())
		if name, _ := d.Shorten("other"); name != "" {
			t.Fatalf(`Shorten("other") = %q, want no file`, name)
		}
		name, left := d.Shorten("f")
		d.Crash()
		if got := len(d.Content("/f")); name != "/f" || left >= size || int64(got) != left {
			t.Fatalf("seed %d: Shorten() = %q, %d, and Crash() leaves %d bytes; want that many, below %d", seed, name, left, got, size)
		}
		if left == 0 {
			empty++
		} else {
			partial++
		}
	}
	if empty == 0 || partial == 0 {
		t.Errorf("Shorten() left %d empty files and %d others, want both", empty, partial)
	}
}

func TestShortenSparesLogs(t *testing.T) {
	for _, test := range []struct {
		steps string // write to a file, sync it, or rename it to f
		want  string
	}{
		{"write new, sync new, rename new", "/f"},
		{"write f, sync f", ""},
		{"write new, sync new, rename new, write f", ""},
		{"write new, sync new, write new, rename new", ""},
		{"write f, sync f, write f, write new, sync new, rename new", ""},
	} {
		d := simdisk.New("d", immediateScheduler{}, discardTrace{}, 1, simdisk.Options{})
		for step := range strings.SplitSeq(test.steps, ", ") {
			action, name, _ := strings.Cut(step, " ")
			f := open(t, d, name, os.O_CREATE|os.O_RDWR).(*simdisk.File)
			switch action {
			case "write":
				fill(t, f, "a", 0, 10)
			case "sync":
				must(t, f.Sync())
			case "rename":
				must(t, d.Rename(name, "f"))
			}
		}
		if got, _ := d.Shorten(""); got != test.want {
			t.Errorf(`after %s: Shorten("") = %q, want %q`, test.steps, got, test.want)
		}
	}
}

func TestShortenFindsASnapshotInARenamedDirectory(t *testing.T) {
	d := simdisk.New("d", immediateScheduler{}, discardTrace{}, 1, simdisk.Options{})
	must(t, d.MkdirAll("new", 0o700))
	fill(t, open(t, d, "new/state", os.O_CREATE|os.O_RDWR).(*simdisk.File), "a", 0, 10)
	must(t, d.Rename("new", "snapshot"))
	if got, _ := d.Shorten(""); got != "/snapshot/state" {
		t.Errorf(`Shorten("") = %q, want "/snapshot/state"`, got)
	}
}
