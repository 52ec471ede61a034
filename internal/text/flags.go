package text

import (
	"errors"
	"flag"
	"fmt"
	"strings"
	"time"
)

// ParseFlags is like f.Parse, but its errors suggest the closest match for an unknown flag and describe the valid
// values if a number, boolean or duration is malformed. Like f.Parse, it returns flag.ErrHelp for -h and -help.
func ParseFlags(f *flag.FlagSet, args []string) error {
	err := f.Parse(args)
	if err == nil || errors.Is(err, flag.ErrHelp) {
		return err
	}
	msg := err.Error()
	if name, unknown := strings.CutPrefix(msg, "flag provided but not defined: -"); unknown {
		var known []string
		f.VisitAll(func(fl *flag.Flag) { known = append(known, fl.Name) })
		if best := nearest(name, known); best != "" {
			msg += fmt.Sprintf(" (did you mean -%s?)", best)
		}
	}
	if rest, invalid := strings.CutSuffix(msg, ": parse error"); invalid {
		name := rest[strings.LastIndex(rest, " -")+len(" -"):]
		msg = rest + ": give " + describeValidValues(f, name)
		if plural := name + "s"; strings.Contains(rest, "..") && f.Lookup(plural) != nil {
			msg += "; -" + plural + " takes a range"
		}
	}
	return errors.New(msg)
}

// describeValidValues describes the valid values of a flag of a basic type.
func describeValidValues(f *flag.FlagSet, name string) string {
	if get, ok := f.Lookup(name).Value.(flag.Getter); ok {
		switch get.Get().(type) {
		case bool:
			return "true or false"
		case time.Duration:
			return "a duration with a unit, such as 90s"
		case float64:
			return "a number"
		case uint, uint64:
			return "a non-negative integer"
		}
	}
	return "a whole number"
}
