package gotest

import (
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"

	"tribune"
	"tribune/cmd/simctl/internal/testrt"
	"tribune/sim/detrt"
	"tribune/sim/detrt/overlay"
	"tribune/sim/launch"
)

// root is the import path under which a test binary has the simulator. The overlay adds its packages to GOROOT, so
// the user's module needs no requirement, and keeps its language version, its libraries, its vendor directory and
// its workspace. Packages below cmd can import the copies of golang.org/x/sys and x/term that come with Go.
const root = "cmd/tribune/"

// DefaultParallel is the default of -test.parallel.
const DefaultParallel = 8

// compilerFlags make all atomic operations scheduling points. Like go test, they omit debug information.
var compilerFlags = []string{"-gcflags=all=-dwarf=false " + detrt.NoIntrinsics, "-gcflags=std=-dwarf=false", "-ldflags=-w"}

// build builds the test binary of a package, unless it has one.
func (s *Suite) build(p *pkg) (string, error) {
	if p.binary != "" {
		return p.binary, nil
	}
	patches, err := simulatorPatches()
	if err != nil {
		return "", err
	}
	// The simulator itself does not work with the timers of Go 1.22, which are the default of older modules.
	godebug := slices.DeleteFunc(strings.Split(p.godebug, ","), func(setting string) bool {
		return strings.HasPrefix(setting, "asynctimerchan=")
	})
	o := launch.Options{
		Package: p.path, Test: true, Tags: s.o.Tags, Flags: slices.Concat(compilerFlags, s.o.BuildFlags, s.coverFlags),
		Variables: map[string]string{
			detrt.EagerRoots: detrt.StandardRoots, "runtime.godebugDefault": strings.Join(godebug, ","),
		},
		Patches: slices.Concat(patches, testrt.Patches(), testingPatches), StockLibraries: true, Progress: s.line,
	}
	if strings.Contains(p.godebug, "asynctimerchan=1") {
		o.Variables[detrt.OldTimers] = "1"
	}
	if p.mainModule != "" { // the root of a workspace need not be in a module
		o.Dir = p.dir
	}
	if s.o.Race {
		o.Flags = append(o.Flags, "-race", "-gcflags="+root+"...=-race=false")
	}
	return launch.Build(o)
}

// simulatorPatches returns the patches that add the simulator below root.
func simulatorPatches() (patches []overlay.Patch, err error) {
	add := func(name, text string) {
		patches = append(patches, overlay.Patch{
			Name: name, Why: "the test's module lacks the simulator", File: root + name, New: text,
		})
	}
	sources := tribune.SimulatorSources()
	err = fs.WalkDir(sources, ".", func(name string, d fs.DirEntry, err error) error {
		// The real network needs libraries, and only host.Real uses it.
		if err != nil || d.IsDir() || strings.HasSuffix(name, "_test.go") || name == "impl/base/system/network.go" {
			return err
		}
		b, err := fs.ReadFile(sources, name)
		text := string(b)
		if path.Ext(name) == ".go" {
			text = strings.ReplaceAll(text, "\t\"tribune/", "\t\""+root)
			text = strings.ReplaceAll(text, "import \"tribune/", "import \""+root)
		}
		add(name, text)
		return err
	})
	add("impl/host/real.go", "package host\n\nfunc Real() Host { panic(\"no real host\") }\n")
	add("cmd/simctl/start/start.go", `package start

import (
	"testing"
	_ "unsafe"

	"`+root+`cmd/simctl/internal/testbed"
	"`+root+`sim/detrt"
)

//go:linkname simSetCPUs runtime.simSetCPUs
func simSetCPUs(n int)

func install(h testbed.Hooks) {
	simSetCPUs(h.CPUs)
	testing.SimOmitted = h.Omitted
	testing.SimMayLogLate = h.MayLogLate
	testing.SimCovered = h.Covered
}

func init() { detrt.Host(func(main func()) { testbed.Host(main, install) }) }
`)
	return append(patches, overlay.Patch{
		Name: "share-nothing", Why: "the test's libraries are initialized only in its process, see detrt.EagerRoots",
		File: root + "sim/variables.go", Old: "if isShared(pkg) {", New: "if false {",
	}), err
}

// testingPatches link the simulator into a test binary, and tell it about calls of package testing.
var testingPatches = []overlay.Patch{
	{
		Name: "start", Why: "only the generated package main imports this package",
		File: "testing/internal/testdeps/tribune.go", New: "package testdeps\n\nimport _ \"" + root + "cmd/simctl/start\"\n",
	},
	{
		Name: "hooks", Why: "the variables for testbed.Hooks, and the functions that the following patches call",
		File: "testing/tribune.go", New: `package testing

import (
	"os"
	_ "unsafe"
)

//go:linkname simNotify runtime.simNotify
func simNotify(function string)

//go:linkname simSetLabel runtime.simSetLabel
func simSetLabel(label string)

var (
	SimOmitted    map[string]string
	SimMayLogLate func() bool
	SimCovered    func(profile []byte)
)

func simReportCoverage() {
	profile, err := os.ReadFile(*coverProfile)
	if err != nil {
		panic(err)
	}
	SimCovered(profile)
}

func simBegin(t *T) {
	if t.isSynctest {
		return
	}
	simSetLabel(t.name)
	simNotify("testing.tRunner " + t.name)
	if reason, ok := SimOmitted[t.name]; ok {
		t.Output().Write([]byte("not simulated: " + reason + "\n"))
		t.SkipNow()
	}
}
`,
	},
	{
		Name: "testing.tRunner", Why: "labels the goroutines of each test, and skips those of testbed.Spec.Omitted",
		File: "testing/testing.go", Old: "\n\tfn(t)\n", New: "\n\tsimBegin(t)\n\tfn(t)\n",
	},
	{
		Name: "testing.Fail", Why: "see detrt.Notice", File: "testing/testing.go",
		Old: "func (c *common) Fail() {\n", New: "func (c *common) Fail() {\n\tsimNotify(\"testing.Fail \" + c.name)\n",
	},
	{
		Name: "late-log", Why: "T.Log would panic in a process that runs on, but does not while go test runs further tests",
		File: "testing/testing.go", Old: "\t\tif !parent.done {\n",
		New: "\t\tif !parent.done || parent.parent == nil && SimMayLogLate() {\n",
	},
	{
		Name: "coverage", Why: "the profile would stay on the simulated disk",
		File: "testing/testing.go", Old: "\t\tcoverReport()\n", New: "\t\tcoverReport()\n\t\tsimReportCoverage()\n",
	},
	{
		Name: "coverage-percent", Why: "only the coverage of all runs together is of interest",
		File: "testing/internal/testdeps/deps.go", Old: "Covered, os.Stdout,", New: "Covered, io.Discard,",
	},
	{
		Name: "parallel", Why: "with one CPU no tests would run in parallel, and Ginkgo refuses the flag",
		File: "testing/testing.go", Old: `"test.parallel", runtime.GOMAXPROCS(0)`,
		New: `"test.parallel", ` + strconv.Itoa(DefaultParallel),
	},
	{
		Name: "parallel-start", Why: "parallel tests print one after the other as they continue, so short ones would never overlap",
		File: "testing/testing.go", Old: continues,
		New: continues + "\t\ttime.Sleep(time.Until(time.Now().Truncate(time.Millisecond).Add(time.Millisecond)))\n",
	},
	{
		Name: "alarm", Why: "-test.timeout only sets the deadline; package testbed decides when a test hangs",
		File: "testing/testing.go", Old: "\t})\n\treturn deadline\n", New: "\t})\n\tm.timer.Stop()\n\treturn deadline\n",
	},
	notify("testing/allocs.go", "func AllocsPerRun(runs int, f func()) (avg float64) {\n", "testing.AllocsPerRun"),
	notify("testing/benchmark.go", "func Benchmark(f func(b *B)) BenchmarkResult {\n", "testing.Benchmark"),
}

// continues is the statement with which T.Parallel reports that a test continues.
const continues = `t.chatty.Updatef(t.name, "=== CONT  %s\n", t.name)` + "\n"

// notify returns a patch that reports the calls of a function to package testbed.
func notify(file, header, function string) overlay.Patch {
	return overlay.Patch{
		Name: function, Why: "see detrt.Notice", File: file, Old: header, New: header + "\tsimNotify(\"" + function + "\")\n",
	}
}
