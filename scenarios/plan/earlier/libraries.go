package earlier

import (
	"fmt"
	"io/fs"
	"maps"
	"os"
	"regexp"
	"slices"

	"tribune/sim"
	"tribune/sim/launch"
)

// ChangedLibraries returns a phrase such as "github.com/hashicorp/raft v1.8.0 instead of v1.7.3" for each library that a
// revision is linked with in another version than its go.mod names. A binary has only one version of each, so a run cannot
// show the effect of these changes.
func ChangedLibraries(name string) ([]string, error) {
	if name == "" || name == sim.CurrentRelease {
		return nil, nil
	}
	source, err := open(name)
	if err != nil {
		return nil, err
	}
	wanted, err := libraryVersions(source)
	if err != nil {
		return nil, fmt.Errorf("revision %q: %w", name, err)
	}
	dir, err := launch.ModuleDir("tribune/" + agentDir)
	if err != nil {
		return nil, err
	}
	linked, err := libraryVersions(os.DirFS(dir))
	if err != nil {
		return nil, err
	}
	var changes []string
	for _, library := range slices.Sorted(maps.Keys(wanted)) {
		if version, ok := linked[library]; ok && version != wanted[library] {
			changes = append(changes, fmt.Sprintf("%s %s instead of %s", library, version, wanted[library]))
		}
	}
	return changes, nil
}

// libraryVersions returns the version or the replacement of each library in a module's go.mod, by its path.
func libraryVersions(module fs.FS) (map[string]string, error) {
	text, err := fs.ReadFile(module, "go.mod")
	if err != nil {
		return nil, err
	}
	requirement := regexp.MustCompile(`(?m)^(?:require)?[ \t]+(\S+) (v\S+)`)
	replacement := regexp.MustCompile(`(?m)^(?:replace)?[ \t]+(\S+)(?: v\S+)? => (\S+(?: v\S+)?)`)
	versions := map[string]string{}
	for _, directive := range []*regexp.Regexp{requirement, replacement} {
		for _, match := range directive.FindAllStringSubmatch(string(text), -1) {
			versions[match[1]] = match[2]
		}
	}
	return versions, nil
}
