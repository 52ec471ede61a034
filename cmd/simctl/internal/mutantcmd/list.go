package mutantcmd

import (
	"context"
	"flag"
	"io"

	"tribune/scenarios/mutants"
)

const aboutList = "Prints all written mutants, or each NAME, as Markdown, with the measurements of\nthis release."

type listOptions struct{ rates record }

func (o *listOptions) define(f *flag.FlagSet) {
	f.StringVar(&o.rates.file, "rates", "", "`FILE` with other measurements")
}

func (o *listOptions) run(_ context.Context, c *console, names []string) error {
	wanted, err := written(names)
	if err != nil {
		return err
	}
	load := mutants.Released
	if o.rates.file != "" {
		load = o.rates.load
	}
	rates, err := load()
	if err != nil {
		return err
	}
	text := mutants.Table(rates)
	if len(names) > 0 {
		text = mutants.Rows(rates, wanted)
	}
	_, err = io.WriteString(c.out, text)
	return err
}
