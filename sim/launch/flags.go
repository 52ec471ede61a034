package launch

import (
	"fmt"
	"os"
	"os/exec"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"tribune/sim/detrt"
	"tribune/sim/detrt/packages"
)

// tags are the build tags of a program with the overlay. netgo and osusergo make the packages net and os/user
// work without C code, since the simulator cannot see C code's system calls.
const tags = detrt.Tag + ",netgo,osusergo"

// flags returns the go command's flags for a build, and sets the tool's environment. A program that
// builds itself keeps its flags; otherwise `go test -race`, for example, would find no race.
func (t *tool) flags(o Options) ([]string, error) {
	info, _ := debug.ReadBuildInfo() // nil in a binary without build information
	switch {
	case info == nil:
		info = &debug.BuildInfo{}
	case info.Path == o.Package, o.Test && info.Path == o.Package+".test":
	case o.KeepFlags:
		info.Settings = slices.DeleteFunc(info.Settings, func(s debug.BuildSetting) bool { return s.Key == "-cover" })
	default:
		info.Settings = nil
	}
	if o.Tags != "" {
		info.Settings = append(info.Settings, debug.BuildSetting{Key: "-tags", Value: o.Tags})
	}
	flags, env := flagsFromSettings(info.Settings)
	t.env = append(t.env, env...)
	if !slices.Contains(flags, "-cover") {
		return flags, nil
	}
	covered, err := t.coveredPackages()
	if err != nil {
		return nil, fmt.Errorf("find the packages of -coverpkg: %w", err)
	}
	if len(covered) > 0 && !slices.Equal(covered, []string{o.Package}) {
		flags = append(flags, "-coverpkg="+strings.Join(covered, ","))
	}
	return flags, nil
}

// keepSymbols is the linker flag that keeps the symbol table, which go test would omit. Other builds have the flag
// too, so that a test with Options.KeepFlags builds the same binary as a command does.
const keepSymbols = "-s=false"

// withoutDWARF adds flags that omit debug information, as go run and go test do, which shortens the build.
// Stack traces, profiles and the symbol table that sim/detrt/image reads are not affected. A build with
// its own compiler or linker flags, such as a debugger's, is left alone.
func withoutDWARF(flags []string, goflags string) []string {
	given := strings.Join(flags, " ") + " " + goflags
	if strings.Contains(given, "-gcflags") || strings.Contains(given, "-ldflags") {
		return flags
	}
	return append([]string{"-gcflags=all=-dwarf=false", "-ldflags=-w " + keepSymbols}, flags...)
}

// coveredPackages returns the packages that this program's -coverpkg selected. They are listed only in the
// coverage data that a process writes on exit, so it starts a process that exits at once.
func (t *tool) coveredPackages() ([]string, error) {
	dir, err := os.MkdirTemp("", "tribune-cover-*")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }() // a failure only costs space
	cmd := exec.Command(self)
	cmd.Env = []string{childVar, "GOCOVERDIR=" + dir} // a child without input
	if err := cmd.Run(); cmd.ProcessState == nil {
		return nil, err
	}
	out, err := t.run("tool", "covdata", "pkglist", "-i="+dir)
	return strings.Fields(string(out)), err
}

// sanitized reports whether this program was built with -race, -asan or -msan. These need terabytes
// of address space.
func sanitized() bool {
	info, _ := debug.ReadBuildInfo() // nil in a binary without build information
	return info != nil && slices.ContainsFunc(info.Settings, func(s debug.BuildSetting) bool {
		return slices.Contains([]string{"-race", "-asan", "-msan"}, s.Key)
	})
}

// TestCommand returns "go test" followed by this binary's build flags that are needed to reproduce its
// runs: -race, -asan, -msan and -tags.
func TestCommand() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return testCommand(nil)
	}
	return testCommand(info.Settings)
}

func testCommand(settings []debug.BuildSetting) string {
	words := []string{"go", "test"}
	for _, s := range settings {
		switch s.Key {
		case "-race", "-asan", "-msan":
			words = append(words, s.Key)
		case "-tags":
			given := slices.DeleteFunc(strings.Split(s.Value, ","), func(tag string) bool {
				return slices.Contains(strings.Split(tags, ","), tag)
			})
			if len(given) > 0 {
				words = append(words, "-tags="+strings.Join(given, ","))
			}
		}
	}
	return strings.Join(words, " ")
}

// withRaceExemptions adds the flags that exempt packages.Unlocked from the race detector. They must follow other
// -gcflags, since the last matching one counts.
func withRaceExemptions(flags []string) []string {
	for _, pkg := range packages.Unlocked() {
		flags = append(flags, "-gcflags="+packages.Module+"/"+pkg+"=-race=false")
	}
	return flags
}

// flagsFromSettings returns the flags and environment variables of a build with the given settings.
func flagsFromSettings(settings []debug.BuildSetting) (flags, env []string) {
	tags := strings.Split(tags, ",")
	race := false
	for _, s := range settings {
		switch s.Key {
		case "-tags":
			for tag := range strings.SplitSeq(s.Value, ",") {
				if !slices.Contains(tags, tag) {
					tags = append(tags, tag)
				}
			}
		case "-race":
			race = true
			flags = append(flags, "-race")
		case "-cover":
			flags = append(flags, "-cover")
			if mode := testing.CoverMode(); mode != "" {
				flags = append(flags, "-covermode="+mode)
			}
		case "-msan", "-asan", "-trimpath", "-gcflags", "-asmflags", "-ldflags":
			flags = append(flags, s.Key+"="+s.Value)
		case "GOEXPERIMENT", "GOFIPS140", "GOAMD64", "GOARM64":
			env = append(env, s.Key+"="+s.Value)
		default:
			if strings.HasPrefix(s.Key, "CGO_") {
				env = append(env, s.Key+"="+s.Value)
			}
		}
	}
	if race {
		flags = withRaceExemptions(flags)
	}
	return append(flags, "-tags="+strings.Join(tags, ",")), env
}
