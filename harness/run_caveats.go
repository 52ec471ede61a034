package harness

import (
	"fmt"
	"slices"
	"strings"

	"tribune/sim/exercise"
)

// caveatPrefix begins the line of a caveat.
const caveatPrefix = "warning: "

// caveatKind returns the part of a caveat before its first colon. The rest has the details of one run.
func caveatKind(caveat string) string {
	kind, _, _ := strings.Cut(caveat, ": ")
	return kind
}

// hasCaveatLike reports whether one of the caveats has the kind of another.
func hasCaveatLike(caveats []string, other string) bool {
	return slices.ContainsFunc(caveats, func(caveat string) bool { return caveatKind(caveat) == caveatKind(other) })
}

// addCaveat adds a caveat to the result, unless that has one of its kind. It also sends the caveat to the parent at once,
// since its cause may keep the run from ending. It changes nothing in the world.
func (r *run) addCaveat(format string, args ...any) {
	r.world.OutOfBand(func() {
		if caveat := fmt.Sprintf(format, args...); !hasCaveatLike(r.result.Caveats, caveat) {
			r.result.Caveats = append(r.result.Caveats, caveat)
			r.output.Line(caveat)
		}
	})
}

// addGap adds a caveat with which a pass would mean nothing. A Failure fails the run, and a Warning a search whose runs all have it.
// If the system accepts the gap, there is no caveat.
func (r *run) addGap(severity exercise.Severity, format string, args ...any) {
	r.world.OutOfBand(func() {
		g := newGap(severity, format, args...)
		r.result.Gaps = append(r.result.Gaps, g)
		if !r.system.accepts(g.Text) {
			r.addCaveat("%s", g.Text)
		}
	})
}

// withCaveats adds the caveats of the run to an error, if there is one.
func (r Result) withCaveats(err error) error {
	if err == nil {
		return nil
	}
	for _, caveat := range r.Caveats {
		err = fmt.Errorf("%w\n%s%s", err, caveatPrefix, caveat)
	}
	return err
}
