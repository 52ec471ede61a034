package launch

import (
	"strings"
	"testing"
	"testing/fstest"
)

func TestTuning(t *testing.T) {
	const gib = 1 << 30
	for _, c := range []struct {
		machine         resources
		variable, flags string // that the user has set
		want            string
	}{
		{resources{2, 24 * gib}, "", "", "GOMAXPROCS=1 GOGC=off GOMEMLIMIT=1500MiB -p=2"},
		{resources{2, 6 * gib}, "", "", "GOMAXPROCS=1 GOGC=off GOMEMLIMIT=1024MiB -p=2"},
		{resources{4, 6 * gib}, "", "", "GOMAXPROCS=1 GOGC=400 -p=4"},
		{resources{2, 2 * gib}, "", "", "GOMAXPROCS=1 GOGC=400 -p=2"},
		{resources{2, 0}, "", "", "GOMAXPROCS=1 GOGC=400 -p=2"},
		{resources{15, 64 * gib}, "", "", "GOGC=400 GOMEMLIMIT=2048MiB"},
		{resources{64, 32 * gib}, "", "", "GOGC=400"},
		{resources{2, 24 * gib}, "GOGC", "", "GOMAXPROCS=1 -p=2"},
		{resources{2, 24 * gib}, "GOMEMLIMIT", "", "GOMAXPROCS=1 -p=2"},
		{resources{2, 24 * gib}, "GOMAXPROCS", "", "GOGC=off GOMEMLIMIT=1500MiB"},
		{resources{2, 24 * gib}, "", "-p=32 -p=1 -pgo=off", "GOGC=off GOMEMLIMIT=1500MiB"},
		{resources{2, 24 * gib}, "", "--p 32", "GOGC=400"},
	} {
		getenv := func(name string) string { return map[string]string{c.variable: "2"}[name] }
		env, flags := c.machine.tuning(getenv, strings.Fields(c.flags))
		if got := strings.Join(append(env, flags...), " "); got != c.want {
			t.Errorf("%+v.tuning() with the variable %q and the flags %q = %q, want %q", c.machine, c.variable, c.flags, got, c.want)
		}
	}
}

func TestTuningOfTestsReachesOnlyTools(t *testing.T) {
	const gib = 1 << 30
	for _, c := range []struct {
		machine     resources
		flags, want string
	}{
		{resources{2, 24 * gib}, "./...", "-p=2|-toolexec=env GOMAXPROCS=1 GOGC=off GOMEMLIMIT=1500MiB"},
		{resources{2, 24 * gib}, "-toolexec=mine ./...", "-p=2"},
		{resources{64, 32 * gib}, "./...", "-toolexec=env GOGC=400"},
	} {
		flags := c.machine.testTuning(func(string) string { return "" }, strings.Fields(c.flags))
		if got := strings.Join(flags, "|"); got != c.want {
			t.Errorf("%+v.testTuning() with the flags %q = %q, want %q", c.machine, c.flags, got, c.want)
		}
	}
}

func TestAvailableMemory(t *testing.T) {
	for _, c := range []struct {
		cgroups, file, limit string
		want                 int64
	}{
		{"", "none", "", 8192},
		{"0::/a/b", "a/b/memory.max", "max", 8192},
		{"0::/a/b", "a/b/memory.max", "1000", 1000},
		{"0::/a/b", "a/memory.high", "1000", 1000},
		{"0::/a/b", "a/c/memory.max", "1000", 8192},
		{"0::/", "memory.max", "1000", 1000},
		{"5:cpu:/\n4:memory:/a\n0::/", "memory/a/memory.limit_in_bytes", "1000", 1000},
		{"4:memory:/docker/1f", "memory/memory.limit_in_bytes", "1000", 1000},
		{"4:memory:/", "memory/memory.limit_in_bytes", "9223372036854771712", 8192},
	} {
		root := fstest.MapFS{
			"proc/meminfo":            {Data: []byte("MemTotal: 16 kB\nMemAvailable:   8 kB\n")},
			"proc/self/cgroup":        {Data: []byte(c.cgroups)},
			"sys/fs/cgroup/" + c.file: {Data: []byte(c.limit + "\n")},
		}
		if got := availableMemory(root); got != c.want {
			t.Errorf("availableMemory() in the cgroups %q with %s in %s = %d, want %d", c.cgroups, c.limit, c.file, got, c.want)
		}
	}
	if got := availableMemory(fstest.MapFS{}); got != 0 {
		t.Errorf("availableMemory() without /proc = %d, want 0", got)
	}
}
