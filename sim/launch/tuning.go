package launch

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
)

const (
	// fewCores is the most cores that packages alone keep busy. With more, a large package needs several threads.
	fewCores = 4
	// minHeap is the memory that each process must have before it gets a memory limit. A lower limit
	// would be close to the linker's live heap, and make it collect all the time.
	minHeap = 1000 << 20
	// maxHeap is the memory in which almost every package compiles without a collection.
	maxHeap = 1500 << 20
)

// resources are what a machine has for a build.
type resources struct {
	cores  int
	memory int64 // available bytes; 0 if unknown
}

func thisMachine() resources {
	return resources{cores: runtime.GOMAXPROCS(0), memory: availableMemory(os.DirFS("/"))}
}

// tuning returns the environment variables and the flags of the go command with which a build takes the least
// processor time. They do not change its result. It sets nothing that the user's variables or flags decide.
func (r resources) tuning(getenv func(string) string, userFlags []string) (env, flags []string) {
	compilers, choseCompilers := parallelism(userFlags)
	if !choseCompilers {
		compilers = r.cores
	}
	isSmall := r.cores <= fewCores
	if isSmall && !choseCompilers && getenv("GOMAXPROCS") == "" {
		env = append(env, "GOMAXPROCS=1")
		flags = append(flags, fmt.Sprint("-p=", compilers))
	}

	// The go command itself has these settings too. Half of the memory is left for others, such as a second build.
	heap := r.memory / 2 / (int64(compilers) + 1)
	choseCollector := getenv("GOGC") != "" || getenv("GOMEMLIMIT") != ""
	switch {
	case choseCollector:
	case heap < minHeap:
		// This matters most with one thread, with which the compiler does not enlarge its first heap by itself.
		env = append(env, "GOGC=400")
	case isSmall:
		env = append(env, "GOGC=off", fmt.Sprintf("GOMEMLIMIT=%dMiB", min(heap, maxHeap)>>20))
	default:
		env = append(env, "GOGC=400", fmt.Sprintf("GOMEMLIMIT=%dMiB", heap>>20))
	}
	return env, flags
}

// testTuning is like tuning, for go test. It passes the variables only to the compiler and the linker, since the tests
// would inherit them from the go command.
func (r resources) testTuning(getenv func(string) string, userFlags []string) (flags []string) {
	env, flags := r.tuning(getenv, userFlags)
	choseToolexec := strings.Contains(strings.Join(userFlags, " "), "-toolexec")
	if len(env) == 0 || choseToolexec {
		return flags
	}
	return append(flags, "-toolexec=env "+strings.Join(env, " "))
}

// parallelism returns the value of the last flag -p, and reports whether there is one.
func parallelism(flags []string) (int, bool) {
	for i, flag := range slices.Backward(flags) {
		name, value, hasValue := strings.Cut(flag, "=")
		if name != "-p" && name != "--p" {
			continue
		}
		if !hasValue && i+1 < len(flags) {
			value = flags[i+1]
		}
		n, _ := strconv.Atoi(value) // the go command reports an invalid value
		return max(n, 1), true
	}
	return 0, false
}
