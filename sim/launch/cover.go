package launch

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
)

// coverFlags returns the flags for Options.Cover. The main package is always covered, since otherwise the program
// writes no counters.
func coverFlags(o Options) []string {
	if len(o.Cover) == 0 {
		return nil
	}
	return []string{"-cover", "-covermode=count", "-coverpkg=" + strings.Join(o.Cover, ",") + "," + o.Package}
}

// coverPatched returns a flag that makes the cover tool read the patched files. The go command gives it the original
// files despite -overlay, so a covered package would silently lose its patches.
func coverPatched(overlayFile string) (flag string, err error) {
	text, err := os.ReadFile(overlayFile)
	if err != nil {
		return "", err
	}
	var files struct{ Replace map[string]string }
	if err := json.Unmarshal(text, &files); err != nil {
		return "", fmt.Errorf("read %s: %w", overlayFile, err)
	}
	quote := func(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }
	var cases strings.Builder
	for _, file := range slices.Sorted(maps.Keys(files.Replace)) {
		fmt.Fprintf(&cases, "\t%s) arg=%s ;;\n", quote(file), quote(files.Replace[file]))
	}
	script := `case $1 in */cover) ;; *) exec "$@" ;; esac
for arg; do
	shift
	case $arg in
` + cases.String() + `	esac
	set -- "$@" "$arg"
done
exec "$@"
`
	// Another build may be reading the script, so it is replaced atomically.
	name := strings.TrimSuffix(overlayFile, ".json") + ".sh"
	temp := fmt.Sprintf("%s.%d", name, os.Getpid())
	if err := os.WriteFile(temp, []byte(script), 0o644); err != nil {
		return "", err
	}
	return `-toolexec=/bin/sh "` + name + `"`, os.Rename(temp, name)
}
