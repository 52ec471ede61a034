package tour

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"tribune/scenarios/spec"
)

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestEachActionIsAChore(t *testing.T) {
	for _, k := range spec.Kinds() {
		if k.IsAction() && !slices.Contains(Chores(), k.Name) {
			t.Errorf("the action %s is no chore; add a row with that name to chores", k.Name)
		}
	}
}

// withoutStop says why some groups of routes have no stop.
var withoutStop = map[string]string{
	"agent/force-leave": "a chore",
	"agent/join":        "a chore",
	"agent/leave":       "a chore",
	"agent/maintenance": "a chore",
	"agent/token":       "a part of the chore client-outage",
	"agent/host":        "it describes the machine, which no chore changes",
	"agent/monitor":     "it only copies the log",
	"agent/metrics":     "a scrape costs as much as several stops; sentinels make them",
	"agent/version":     "a constant",
	"config":            "it lists nothing, and refuses writes",
	"peering":           "it lists nothing, and refuses writes",
	"peerings":          "it lists nothing",
	"internal":          "it evaluates a token as any other request does",
}

// routeGroups returns the groups of the routes in the reference, which a test of package httpapi keeps current.
func routeGroups(t *testing.T) []string {
	t.Helper()
	var groups []string
	row := regexp.MustCompile("(?m)^\\| `/v1/((?:agent/)?[a-z-]+)")
	for _, match := range row.FindAllStringSubmatch(read(t, "../../../docs/reference/http-api.md"), -1) {
		groups = append(groups, match[1])
	}
	return slices.Compact(groups)
}

func TestEachGroupOfRoutesHasAStop(t *testing.T) {
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	var source strings.Builder
	for _, file := range files {
		source.WriteString(read(t, file))
	}
	claimed := slices.Collect(maps.Keys(withoutStop))
	for _, s := range stops() {
		claimed = append(claimed, s.routes...)
		for _, group := range s.routes {
			if !strings.Contains(source.String(), "/v1/"+group) {
				t.Errorf("the stop %s stands for /v1/%s, but no request has such a path", s.name, group)
			}
		}
	}
	groups := routeGroups(t)
	for _, group := range groups {
		if !slices.Contains(claimed, group) {
			t.Errorf("no stop stands for /v1/%s; add one to stops, or the reason to withoutStop", group)
		}
	}
	for _, group := range claimed {
		if !slices.Contains(groups, group) {
			t.Errorf("the tables name /v1/%s, which is no group of routes", group)
		}
	}
}

func TestManualListsEachChore(t *testing.T) {
	page := read(t, "../../../docs/internals/tour.md")
	for _, c := range chores() {
		var needs []string
		for _, n := range c.needs {
			needs = append(needs, n.words)
		}
		lastColumn := strings.TrimSpace(strings.Join(needs, "; ") + " |")
		row := fmt.Sprintf("(?m)^\\| `%s` \\| [^|]+ \\| %s$", c.name, regexp.QuoteMeta(lastColumn))
		if !regexp.MustCompile(row).MatchString(page) {
			t.Errorf("docs/internals/tour.md lacks a row for the chore %s that ends with %q", c.name, lastColumn)
		}
	}
}

func TestOwnTasks(t *testing.T) {
	all := map[string]string{"7": "tribune/impl/server/leader.(*Duties).Run.func1", "8": "net/http.(*conn).serve", "9": "tribune/impl/client/cache.readRefreshed[...].func1"}
	if got, want := ownTasks(all), (tasks{"7": "server/leader.(*Duties).Run.func1"}); !maps.Equal(got, want) {
		t.Errorf("ownTasks(%v) = %v, want %v", all, got, want)
	}
}

func TestCompareCensuses(t *testing.T) {
	of := func(samples ...tasks) (c census) {
		for _, s := range samples {
			c.add(s)
		}
		return c
	}
	earlier := of(tasks{"1": "sync", "2": "request", "5": "timer"}, tasks{"1": "sync", "5": "timer"})
	earlier.keepCommon(tasks{"1": "sync"}) // the timer began during the lap
	for name, test := range map[string]struct {
		later census
		want  string
	}{
		"restarted task":   {of(tasks{"3": "sync"}, tasks{"3": "sync"}), "<nil>"},
		"brief goroutines": {of(tasks{"1": "sync", "3": "probe"}, tasks{"1": "sync", "4": "probe"}), "<nil>"},
		"ended task":       {of(tasks{}, tasks{}), "0 goroutines run sync, and 1 did before"},
		"doubled task":     {of(tasks{"1": "sync", "3": "sync"}, tasks{"1": "sync", "3": "sync"}), "2 goroutines run sync, and 1 did before"},
	} {
		if got := fmt.Sprint(test.later.compare(earlier)); got != test.want {
			t.Errorf("%s: compare() = %s, want %s", name, got, test.want)
		}
	}
}
