package mutantcmd

import (
	"errors"
	"flag"
	"fmt"
	"strconv"

	"tribune/cmd/simctl/internal/cmdline"
)

// withVerb translates a command line without a verb, in which -generate, -starts N, -list or -rate N selects the command.
// For -h it returns the help of simctl mutants.
func withVerb(args []string) ([]string, error) {
	f := cmdline.Flags("mutants", "", "")
	generate := f.Bool("generate", false, "")
	list := f.Bool("list", false, "")
	starts := f.Int("starts", 0, "")
	rate := f.Int("rate", 0, "")
	type option struct{ name, value string }
	var given []option
	for _, v := range verbs() {
		v.flags().VisitAll(func(o *flag.Flag) {
			if f.Lookup(o.Name) != nil {
				return
			}
			define := f.Func
			if b, ok := o.Value.(interface{ IsBoolFlag() bool }); ok && b.IsBoolFlag() {
				define = f.BoolFunc
			}
			define(o.Name, "", func(value string) error {
				given = append(given, option{o.Name, value})
				return nil
			})
		})
	}
	names, err := cmdline.Parse(f, args)
	if errors.As(err, new(cmdline.Help)) {
		return nil, help()
	} else if err != nil {
		return nil, err
	}

	name := "run"
	switch {
	case *generate:
		name = "generate"
	case *starts != 0:
		name = "compare"
	case *list:
		name = "list"
	case *rate != 0:
		name = "rate"
	}
	if *starts != 0 {
		given = append(given, option{"starts", strconv.Itoa(*starts)})
	}
	if *list && name != "list" {
		given = append(given, option{"list", "true"})
	}
	if name == "rate" {
		given = append(given, option{"seeds", strconv.Itoa(*rate)})
	} else if *rate != 0 {
		given = append(given, option{"rate", ""})
	}

	v, _ := verbNamed(name)
	defined := v.flags()
	translated := []string{name}
	for _, o := range given {
		switch {
		case defined.Lookup(o.name) != nil:
			translated = append(translated, "-"+o.name+"="+o.value)
		case name != "list": // -list ignores the options of runs
			return nil, fmt.Errorf("%w: -%s does not apply to simctl mutants %s; simctl mutants -h lists the commands",
				cmdline.ErrInput, o.name, name)
		}
	}
	return append(translated, names...), nil
}
