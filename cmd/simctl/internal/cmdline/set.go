package cmdline

import (
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"

	"tribune/sim/casefile"
)

// SetUsage describes the option -set of the commands that take one value for a key.
const SetUsage = "`KEY=VALUE`, such as faults[0].for=30s: change a key of the file; may be repeated"

// SetVar defines the option -set.
func SetVar(f *flag.FlagSet, settings *[]casefile.Setting, usage string) {
	f.Func("set", usage, func(arg string) error {
		key, value, _ := strings.Cut(arg, "=")
		s := casefile.Setting{Key: strings.TrimSpace(key), Value: strings.TrimSpace(value)}
		if s.Key == "" || s.Value == "" {
			return errors.New("give KEY=VALUE, such as workload.rate=10")
		}
		repeated := slices.ContainsFunc(*settings, func(earlier casefile.Setting) bool { return earlier.Key == s.Key })
		if repeated && !strings.Contains(s.Key, "[+]") {
			return fmt.Errorf("%s is set twice; simctl compare takes several values as %[1]s=A,B", s.Key)
		}
		*settings = append(*settings, s)
		return nil
	})
}

// SetOptions returns the arguments that give the settings.
func SetOptions(settings []casefile.Setting) []string {
	var args []string
	for _, s := range settings {
		args = append(args, "-set", s.String())
	}
	return args
}
