package mutants

import (
	"fmt"
	"strings"
	"time"
)

// Table returns all mutants and their measurements, as Markdown.
func Table(measured Rates) string {
	var b strings.Builder
	b.WriteString("# Mutants\n\n\"Seeds\" is the number of runs, from seed 1 on, until a check fails; \"time\" is their total " +
		"virtual time.\nAn origin is the real bug that a mutant reproduces.\n\n")
	b.WriteString(Rows(measured, All()))
	b.WriteString("\n## Missed\n\n")
	b.WriteString(Rows(measured, Escaped()))
	writeDetectionRates(&b, measured)
	if s := measured.Storms; s != nil {
		b.WriteString("\n## Storms\n\n" + s.Summary())
	}
	b.WriteString("\n" + Scores(measured))
	return b.String()
}

// Scores returns the section Scores of docs/internals/mutants.md: the totals of the measurements, as Markdown.
func Scores(measured Rates) string {
	var b strings.Builder
	caught, missed := All(), Escaped()
	withOrigin := 0
	for _, m := range append(All(), missed...) {
		if m.Origin != "" {
			withOrigin++
		}
	}
	fmt.Fprintf(&b, "## Scores\n\nThere are %d written mutants, of which %d reproduce a real bug of Consul, etcd or a library. "+
		"A catch by its scenario is recorded for %d. The other %d escape or have not been measured;\n`simctl mutants list` gives the reason for each.\n", len(caught)+len(missed), withOrigin, len(caught), len(missed))
	var times []time.Duration
	for _, m := range caught {
		first, _ := measured.FirstOf(m.Name)
		if d, err := time.ParseDuration(first.Virtual); err == nil {
			times = append(times, d)
		}
	}
	if median, ok := Median(times, len(caught)); ok {
		fmt.Fprintf(&b, "The median virtual time to the first catch is %v.\n", median)
	}
	if s := measured.Storms; s != nil {
		fmt.Fprintf(&b, "\n    %s\n\nOn %s, %d storms alone found this many of the written mutants: %v.\n",
			s.Command, s.Machine, s.Storms, s)
	}
	if s := measured.Generated; s != nil {
		fmt.Fprintf(&b, "\n    %s\n\nOn %s, this sampled %d of %d generated mutants; %d runs were available to test them.\n\n%s",
			s.Command, s.Machine, len(s.Mutants), s.Population, s.Runs, s.Summary(Equivalent()))
	}
	return b.String()
}

// Rows returns Markdown tables of the given mutants: one for the caught ones, then one for the missed ones.
func Rows(measured Rates, list []Mutant) string {
	var caught, missed strings.Builder
	for _, m := range list {
		b := &caught
		if m.Escapes != "" {
			b = &missed
		}
		fmt.Fprintf(b, "| `%s` | %s | %s | %s | %s", m.Name, m.Area, m.Bug, link(m.Origin),
			strings.TrimSuffix(m.Scenario, ".yaml"))
		first, known := measured.FirstOf(m.Name)
		switch {
		case m.Escapes != "":
			fmt.Fprintf(b, ", seeds 1 to %d | %s |\n", m.MaxSeeds, m.Escapes)
		case known:
			fmt.Fprintf(b, " | %s | %d | %s |\n", strings.Join(first.Checks, ", "), first.Seed, first.Virtual)
		default:
			b.WriteString(" | | | |\n")
		}
	}
	var tables []string
	if caught.Len() > 0 {
		tables = append(tables,
			"| mutant | area | bug | origin | scenario | caught by | seeds | time |\n|---|---|---|---|---|---|---|---|\n"+
				caught.String())
	}
	if missed.Len() > 0 {
		tables = append(tables,
			"| mutant | area | bug | origin | tried | reason |\n|---|---|---|---|---|---|\n"+missed.String())
	}
	return strings.Join(tables, "\n")
}

// writeDetectionRates writes the section on detection rates.
func writeDetectionRates(b *strings.Builder, measured Rates) {
	if len(measured.Rates) == 0 {
		return
	}
	fmt.Fprintf(b, "\n## Detection rates\n\n    %s\n\nOn %s, the scenario of each mutant below ran with consecutive "+
		"seeds from 1.\n\n", measured.Command, measured.Machine)
	b.WriteString("- **caught**: seeds with which a check fails with the mutant, and none without it.\n" +
		"- **interval**: the 95 % Wilson confidence interval of the rate.\n" +
		"- **time to catch**: virtual time of consecutive runs until the first catch; the median over all starting seeds.\n" +
		"- **most often by**: the check that failed in the most runs.\n" +
		"- **plain** (`-plain`): the first random storm (`scenarios/storm.yaml`) that catches the mutant, and the total\n" +
		"  virtual time up to its end. \"Not in N\" means that none of N storms (`-bound`) did.\n" +
		"- **guided** (`-guided`): the same with the guided search of `simctl explore`. Its\n" +
		"  initial corpus comes from `-bound` runs without a mutant.\n\n" +
		"Storms are not tailored to a mutant, and cannot find bugs in features that they do not use. An empty cell under\n" +
		"plain or guided was not measured.\n\n" +
		"| mutant | area | scenario | caught | rate | interval | time to catch | most often by | plain | guided |\n" +
		"|---|---|---|---|---|---|---|---|---|---|\n")
	for _, r := range measured.Rates {
		fmt.Fprintf(b, "| `%s` | %s | %s | %d of %d | %.2f | %.2f to %.2f | %s | %s | %s | %s |\n", r.Mutant, area(r.Mutant),
			strings.TrimSuffix(r.Scenario, ".yaml"),
			r.Caught, r.Seeds, r.Rate, r.Interval[0], r.Interval[1], r.ToCatch, r.Check, r.Plain, r.Guided)
	}
}

func area(mutant string) string {
	for _, m := range append(All(), Escaped()...) {
		if m.Name == mutant {
			return m.Area
		}
	}
	return ""
}

// link returns a Markdown link to an issue, or "" if there is no origin.
func link(origin string) string {
	repository, number, found := strings.Cut(origin, "#")
	if !found {
		return ""
	}
	return fmt.Sprintf("[%s](https://github.com/%s/issues/%s)", origin, repository, number)
}
