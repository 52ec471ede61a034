// Package failures has the built-in list of single failures, and puts each of them in place of the faults of a site.
//
// A failure is a set of settings for the site's file. So `simctl run` with these settings repeats any of its runs.
//
//   - list.go: the failures, and to which sites they apply.
//   - failures.go: their selection, their time, and their settings.
package failures

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"tribune/impl/config"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/spec"
	"tribune/scenarios/spec/measure"
	"tribune/sim/casefile"
)

// A Site is a scenario file with the user's settings.
type Site struct {
	// Scenario has the site's own faults and limits, and the timing with which it meets the failures.
	Scenario spec.Scenario

	file     string
	text     []byte
	defaults []casefile.Setting // for what the file leaves open
	settings []casefile.Setting // the user's
}

// NewSite reads the text of a file. Settings below the key faults, such as faults[0].for, later change each failure.
func NewSite(file string, text []byte, settings []casefile.Setting) (Site, error) {
	for _, s := range settings {
		if key := strings.ToLower(s.Key); key == "faults" || key == "duration" {
			return Site{}, fmt.Errorf("-set %s: -failures chooses the faults, and -duration their length", s.Key)
		}
	}
	site := Site{file: file, text: text, settings: settings}
	ofSite := without(settings, "faults")
	s, err := format.ParseWith(file, text, ofSite)
	if err != nil {
		return Site{}, err
	}
	if s.IsStepwise() || s.Storm || s.Upgrades() || len(s.Branches) > 0 || len(s.Workload.Audits) > 0 {
		return Site{}, fmt.Errorf("%s: -failures needs the description of a cluster, without steps, storm, upgrade, branches or audits", file)
	}
	if site.defaults, err = site.defaultsFor(*s, ofSite); err != nil {
		return Site{}, err
	}
	if s, err = format.ParseWith(file, text, slices.Concat(site.defaults, ofSite)); err != nil {
		return Site{}, err
	}
	site.Scenario = *s
	return site, nil
}

// defaultsFor returns the settings for what a file and its settings leave open: the agent's real timing, and cheap runs.
func (site Site) defaultsFor(s spec.Scenario, settings []casefile.Setting) ([]casefile.Setting, error) {
	given, err := format.GivenKeys(site.file, site.text, settings)
	if err != nil {
		return nil, err
	}
	var defaults []casefile.Setting
	unlessGiven := func(key, value string) {
		if !given(key) {
			defaults = append(defaults, casefile.Setting{Key: key, Value: value})
		}
	}
	withConfig := append([]casefile.Setting{{Key: "config", Value: "{}"}}, settings...)
	switch _, err := format.ParseWith(site.file, site.text, withConfig); {
	case s.Config != nil:
	case err == nil:
		defaults = append(defaults, withConfig[0])
	default: // some features exclude the section config
		unlessGiven("agent.raft_multiplier", fmt.Sprint(config.Default().Raft.Multiplier))
	}
	unlessGiven("workload.rate", "5")
	unlessGiven("recovery.brief", "true")
	return defaults, nil
}

// without returns the settings that are not at or below a top-level key.
func without(settings []casefile.Setting, key string) []casefile.Setting {
	return slices.DeleteFunc(slices.Clone(settings), func(s casefile.Setting) bool {
		top, _, _ := strings.Cut(strings.ReplaceAll(s.Key, "[", "."), ".")
		return strings.EqualFold(top, key)
	})
}

// Select returns the failures that apply to the site, and phrases on those that it leaves out, such as "followers, since
// the site has one server". With patterns of path.Match, it returns those whose ID matches one. Otherwise it returns all but
// the Extra ones.
func (site Site) Select(patterns []string) (selected []Failure, leftOut []string) {
	for _, f := range list(site.Scenario) {
		isWanted := slices.ContainsFunc(patterns, f.matches) || len(patterns) == 0 && !f.Extra
		switch {
		case !isWanted:
		case f.obstacle == "":
			selected = append(selected, f)
		case !slices.Contains(leftOut, f.obstacle):
			leftOut = append(leftOut, f.obstacle)
		}
	}
	return selected, leftOut
}

func (f Failure) matches(pattern string) bool {
	matched, _ := path.Match(strings.ToLower(pattern), strings.ToLower(f.ID())) // a malformed pattern matches nothing
	return matched
}

// CheckPattern returns an error if a pattern selects no failure at any of the sites.
func CheckPattern(pattern string, sites []Site) error {
	var ids, leftOut []string
	for _, site := range sites {
		selected, reasons := site.Select([]string{pattern})
		if len(selected) > 0 {
			return nil
		}
		leftOut = reasons
		for _, f := range list(site.Scenario) {
			ids = append(ids, f.ID())
		}
	}
	if len(leftOut) > 0 {
		return errors.New("the list leaves out " + leftOut[0])
	}
	return fmt.Errorf("no failure has such a name; names are like leader-stalled-disk, and * selects all%s", casefile.DidYouMean(pattern, ids))
}

// A Timeline says when a failure happens. It begins after a third of the fault phase, and lasts to its end.
type Timeline struct{ Begin, End time.Duration }

// Length returns how long a failure lasts.
func (t Timeline) Length() time.Duration { return t.End - t.Begin }

// NewTimeline returns one timeline for all sites, with a fault phase of the given duration. If that is 0, the cluster has
// ample time to form, and a failure lasts until sessions that cannot be renewed have expired, unless that takes too long.
// It always outlasts the limits, since its end also ends any outage.
func NewTimeline(sites []Site, duration time.Duration) (Timeline, error) {
	const (
		margin       = 5 * time.Second
		longestThird = 2 * time.Minute
	)
	var formed, ttl, limit time.Duration
	for _, site := range sites {
		limit = max(limit, site.longestLimit())
		longestElection := 2 * time.Second * time.Duration(site.Scenario.Agent.RaftMultiplier)
		formed = max(formed, longestElection+margin)
		ttl = max(ttl, site.Scenario.ApplicationsOrDefaults().SessionTTL.Duration)
	}
	switch {
	case duration == 0:
		third := min(max(formed, ttl)+margin, longestThird) // a session expires after twice its TTL
		third = max(third, limit/2+margin)
		duration = 3 * third
	case duration*2/3 < limit+margin && limit > 0:
		return Timeline{}, fmt.Errorf("-duration %v: a failure lasts for two thirds of it, and so could not exceed the limit of %v; "+
			"give at least %v", duration, limit, ((limit+margin)*3/2 + time.Second).Truncate(time.Second))
	case duration < 3*formed:
		return Timeline{}, fmt.Errorf("-duration %v: a failure begins after a third of it, when the cluster must have formed; "+
			"give at least %v", duration, 3*formed)
	}
	return Timeline{Begin: (duration / 3).Truncate(time.Second), End: duration}, nil
}

// longestLimit returns the highest of the site's limits on a time, or 0.
func (site Site) longestLimit() (longest time.Duration) {
	limits, _ := site.Scenario.Limits.Parse() // NewSite has checked them
	for _, l := range limits {
		if l.Unit == measure.Seconds {
			longest = max(longest, time.Duration(l.Max*float64(time.Second)))
		}
	}
	return longest
}

// With returns the scenario in which the site has a failure, and the settings that make its file that scenario. It has no limits,
// since a run would apply them to the failed machines too.
func (site Site) With(f Failure, t Timeline) (*spec.Scenario, []casefile.Setting, error) {
	fault := fmt.Sprintf("%s, at: %gs", f.fault, t.Begin.Seconds())
	if !strings.Contains(fault, "for: ") { // otherwise it is a repeated one
		fault += fmt.Sprintf(", for: %gs", t.Length().Seconds())
	}
	settings := []casefile.Setting{
		{Key: "faults", Value: "[{" + fault + "}]"},
		{Key: "duration", Value: fmt.Sprintf("%gs", t.End.Seconds())},
	}
	const sentinels = "workload.sentinels"
	if f.needsSentinels && !slices.ContainsFunc(site.settings, func(s casefile.Setting) bool { return s.Key == sentinels }) {
		settings = append(settings, casefile.Setting{Key: sentinels, Value: "true"})
	}
	settings = slices.Concat(settings, site.defaults, without(site.settings, "limits"))
	if len(site.Scenario.Limits) > 0 {
		settings = append(settings, casefile.Setting{Key: "limits", Value: "{}"})
	}
	s, err := format.ParseWith(site.file, site.text, settings)
	if err != nil {
		return nil, nil, fmt.Errorf("%w (with the failure %s)", err, f.ID())
	}
	return s, settings, nil
}
