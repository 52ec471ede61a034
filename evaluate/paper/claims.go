package paper

import (
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
)

// claimSet holds the claims of one kind.
type claimSet struct {
	Kind    Kind
	Section // only its field Claims is set
}

// byKind splits claims by their kind, and omits kinds without claims.
func byKind(claims []Claim) (sets []claimSet) {
	for _, k := range []Kind{Publication, Prediction, Baseline, Goal} {
		matching := slices.DeleteFunc(slices.Clone(claims), func(c Claim) bool { return c.Kind != k })
		if len(matching) > 0 {
			sets = append(sets, claimSet{k, Section{Claims: matching}})
		}
	}
	return sets
}

// claimsByKind returns the claims of all sections, by kind.
func (r Report) claimsByKind() []claimSet {
	var all []Claim
	for _, s := range r.Sections {
		all = append(all, s.Claims...)
	}
	return byKind(all)
}

// Column returns the heading of the expected values.
func (s claimSet) Column() string { return s.Kind.column() }

// groupByText groups the claims by their text, in order of first appearance.
func (s Section) groupByText() (groups [][]Claim) {
	for _, c := range s.Claims {
		i := slices.IndexFunc(groups, func(g []Claim) bool { return g[0].Text == c.Text })
		if i < 0 {
			i, groups = len(groups), append(groups, nil)
		}
		groups[i] = append(groups[i], c)
	}
	return groups
}

// row is a line of the page's table of claims: a claim, or the heading of several claims with the same text.
type row struct {
	Head         bool
	Alone        bool // a claim without a heading, which must not seem to belong to the one above
	Text, Source string
	Reason       string // justifies the accepted range, or explains a value outside it
	Claim        Claim
}

// Rows returns the lines of the set's table.
func (s claimSet) Rows() (rows []row) {
	for _, group := range s.groupByText() {
		first := group[0]
		if len(group) == 1 {
			rows = append(rows, row{Alone: true, Text: first.Name(), Source: first.Source, Reason: first.Reason(), Claim: first})
			continue
		}
		head := row{Head: true, Text: first.Text, Source: first.Source, Reason: first.Tolerance}
		for _, c := range group {
			if c.Source != first.Source {
				head.Source = ""
			}
			if c.Tolerance != first.Tolerance {
				head.Reason = ""
			}
		}
		rows = append(rows, head)
		for _, c := range group {
			r := row{Text: c.Of, Claim: c}
			if head.Source == "" {
				r.Source = c.Source
			}
			switch {
			case head.Reason == "":
				r.Reason = c.Reason()
			case c.Verdict() == Explained:
				r.Reason = c.Explanation
			}
			rows = append(rows, r)
		}
	}
	return rows
}

func (s Section) claimTable() Table {
	t := Table{
		Name: s.Name + "-claims",
		Head: []string{"claim", "source", "published", "here", "accepted", "verdict", "reason", "kind"},
	}
	for _, c := range slices.Concat(s.groupByText()...) {
		t.Rows = append(t.Rows, []string{
			c.Name(), c.Source, c.Published, c.Measured(), c.Accepted(), string(c.Verdict()), c.Reason(), c.Kind.column(),
		})
	}
	return t
}

// PrintClaims writes one line for each claim, and the totals of each kind.
func (r Report) PrintClaims(to io.Writer) error {
	w := tabwriter.NewWriter(to, 0, 0, 2, ' ', 0)
	for _, s := range r.Sections {
		fmt.Fprintf(w, "%s\n", s.Title)
		for _, set := range byKind(s.Claims) {
			fmt.Fprintf(w, "  \t%s\t%s\tmeasured [95 %%]\taccepted\n", set.Kind, set.Column())
			for _, c := range slices.Concat(set.groupByText()...) {
				fmt.Fprintf(w, "  %s\t%s\t%s\t%s\t%s\n", c.Verdict(), c.Name(), c.Published, c.Measured(), c.Accepted())
			}
		}
		fmt.Fprintln(w)
	}
	for _, set := range r.claimsByKind() {
		fmt.Fprintf(w, "%s:\t%d of %d hold, %d explained\n", set.Kind, set.Count(Holds), len(set.Claims), set.Count(Explained))
	}
	return w.Flush()
}

// Count returns the number of claims with the verdict v.
func (s Section) Count(v Verdict) (n int) {
	for _, c := range s.Claims {
		if c.Verdict() == v {
			n++
		}
	}
	return n
}

// Differing counts the claims that neither hold nor are explained.
func (r Report) Differing() (n int) {
	for _, s := range r.Sections {
		n += s.Count(Differs)
	}
	return n
}
