package text

import (
	"errors"
	"flag"
	"fmt"
	"strings"
	"time"
)

// ParseFlags is f.Parse with errors that help. They suggest the nearest flag for an unknown one, and say which values a
// flag takes. A request for help is flag.ErrHelp, as with f.Parse.
func ParseFlags(f *flag.FlagSet, args []string) error {
	err := f.Parse(args)
	if err == nil || errors.Is(err, flag.ErrHelp) {
		return err
	}
	msg := err.Error()
	if name, unknown := strings.CutPrefix(msg, "flag provided but not defined: -"); unknown {
		var known []string
		f.VisitAll(func(one *flag.Flag) { known = append(known, one.Name) })
		if best := nearest(name, known); best != "" {
			msg += fmt.Sprintf(" (did you mean -%s?)", best)
		}
	}
	if rest, wrong := strings.CutSuffix(msg, ": parse error"); wrong {
		name := rest[strings.LastIndex(rest, " -")+len(" -"):]
		msg = rest + ": give " + values(f, name)
		if several := name + "s"; strings.Contains(rest, "..") && f.Lookup(several) != nil {
			msg += "; -" + several + " takes a range"
		}
	}
	return errors.New(msg)
}

// values describes the valid values of a flag of a basic type.
func values(f *flag.FlagSet, name string) string {
	if get, ok := f.Lookup(name).Value.(flag.Getter); ok {
		switch get.Get().(type) {
		case bool:
			return "true or false"
		case time.Duration:
			return "a time with its unit, such as 90s"
		case float64:
			return "a number"
		case uint, uint64:
			return "a whole number from 0 on"
		}
	}
	return "a whole number"
}
