// Package earlier links an earlier revision of the agent into a program that runs scenarios, for those with the key
// upgrade. Call Resolve for the scenario, build the program with Patches (see launch.Options), and pass that binary to
// scenarios.Run.
package earlier

import (
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"strconv"
	"strings"

	"tribune/internal/releases"
	"tribune/scenarios/plan/format"
	"tribune/scenarios/spec"
	"tribune/sim"
	"tribune/sim/detrt/overlay"
	"tribune/sim/launch"
	"tribune/sim/launch/revision"
)

const (
	agentDir   = "impl/agent"
	linkedFile = "tribune/scenarios/cluster/release/linked.go"
	copyPath   = "tribune/scenarios/cluster/release/earlier" // the import path of the revision's top directory
)

// open returns a revision. A directory or a tag takes precedence over the release with that version.
func open(name string) (revision.Source, error) {
	dir, err := launch.ModuleDir("tribune/" + agentDir)
	if err != nil {
		return revision.Source{}, err
	}
	source, err := revision.Open(name, dir)
	if err != nil && isVersion(name) {
		source, err = openRelease(name, dir)
	}
	if err == nil && source.Root != "tribune" {
		err = fmt.Errorf("revision %q is not a copy of Tribune: it has no go.mod with the module tribune", name)
	}
	return source, err
}

func isVersion(name string) bool { return regexp.MustCompile(`^v?\d+(\.\d+)+$`).MatchString(name) }

// openRelease returns the release with a version, from the history of the module in dir.
func openRelease(version, dir string) (revision.Source, error) {
	release, found := releases.Find(version)
	if !found {
		var known []string
		for _, r := range releases.Versions() {
			known = append(known, r.Version)
		}
		return revision.Source{}, fmt.Errorf("revision %q: there is no such directory, tag or release; the earlier releases are %s",
			version, strings.Join(known, ", "))
	}
	source, err := revision.Open(release.Commit, dir)
	if err != nil {
		return revision.Source{}, fmt.Errorf("release %s: %w", release.Version, err)
	}
	return source, nil
}

// Patches returns the patches that link a revision, as in spec.Upgrade.From. There are none for "" and for the current
// release.
func Patches(name string) ([]overlay.Patch, error) {
	if name == "" || name == sim.CurrentRelease {
		return nil, nil
	}
	source, err := open(name)
	if err != nil {
		return nil, err
	}
	copied, err := source.Copy(agentDir, copyPath)
	if err != nil {
		return nil, err
	}
	const why, imports = "the current release stands in for the earlier one", 6
	return append(copied.Patches, overlay.Patch{
		Name: "earlier-imports", Why: why, File: linkedFile,
		Old: `"tribune/impl/`, New: `"` + copyPath + "/impl/", Times: imports,
	}, overlay.Patch{
		Name: "earlier-name", Why: why, File: linkedFile,
		Old: "Linked = " + strconv.Quote(sim.CurrentRelease), New: "Linked = " + strconv.Quote(name),
	}), nil
}

// Resolve sets s.Upgrade.Lacks from the source of the revision, if s names one. It fails if s needs one of these
// features.
func Resolve(s *spec.Scenario) error {
	u := &s.Upgrade
	if u.Lacks = nil; u.From == "" || u.From == sim.CurrentRelease {
		return format.Check(*s)
	}
	source, err := open(u.From)
	if err != nil {
		return err
	}
	// A revision has a feature if it declares the feature's first name, so these declarations must stay.
	for _, f := range []struct{ feature, dir, declaration string }{
		{spec.FeatureACLs, "impl/config", `type ACL\b`},
		{spec.FeatureDatacenters, "impl/config", `type WAN\b`},
		{spec.FeatureEncryption, "impl/config", `type TLS\b`},
		{spec.FeatureSnapshots, "impl/config", `type Snapshots\b`},
		{spec.FeatureUI, "impl/config", `type UI\b`},
		{spec.FeatureWriteRules, "impl/fsm", `\tWriteRulesType\b`},
	} {
		found, err := declares(source, f.dir, f.declaration)
		if err != nil {
			return fmt.Errorf("revision %q: %w", u.From, err)
		}
		if !found {
			u.Lacks = append(u.Lacks, f.feature)
		}
	}
	return format.Check(*s)
}

// declares reports whether a line of a Go file in dir begins with a regular expression.
func declares(source fs.FS, dir, declaration string) (bool, error) {
	entries, err := fs.ReadDir(source, dir)
	if err != nil {
		return false, err
	}
	line := regexp.MustCompile("(?m)^" + declaration)
	for _, e := range entries {
		if path.Ext(e.Name()) != ".go" {
			continue
		}
		if text, err := fs.ReadFile(source, path.Join(dir, e.Name())); err != nil || line.Match(text) {
			return err == nil, err
		}
	}
	return false, nil
}
