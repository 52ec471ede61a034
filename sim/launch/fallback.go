package launch

import (
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"strings"

	"tribune/sim/detrt"
	"tribune/sim/detrt/overlay"
)

// Toolchain returns the version and the GOROOT of the toolchain that Build uses in the working directory. That is the
// installed one if the patches of sim/detrt apply to it. Otherwise it is detrt.NewestGo, which the go command
// downloads unless GOTOOLCHAIN forbids it.
func Toolchain() (version, goroot string, err error) {
	m, err := moduleOf("", "")
	if err != nil {
		return "", "", err
	}
	t, err := selectTool(m, nil, os.Stderr)
	if err != nil {
		return "", "", err
	}
	return t.Version, t.GOROOT, nil
}

// announcedVar is set in the environment once the user has been told about the other toolchain. One command may
// start many builds, in several processes.
const announcedVar = "TRIBUNE_TOOLCHAIN_ANNOUNCED"

// selectTool returns the go command for a build with additional patches; see Toolchain. Before it tries another
// toolchain, which may need a download, it writes a line to log.
func selectTool(m module, patches []overlay.Patch, log io.Writer) (*tool, error) {
	installed, err := findTool(m)
	if err != nil {
		return nil, err
	}
	unfit := installed.checkPatches(patches)
	if unfit == nil {
		return installed, nil
	}
	tested := detrt.NewestGo()
	if installed.GOTOOLCHAIN == "local" || installed.Version == tested {
		return nil, unfit
	}
	if os.Getenv(announcedVar) == "" {
		_, _ = fmt.Fprintf(log, "the deterministic runtime does not support %s; switching to %s\n", installed.Version, tested)
		_ = os.Setenv(announcedVar, "1") // a failure only repeats the line
	}
	setting := tested
	if strings.HasSuffix(installed.GOTOOLCHAIN, "path") { // the user forbids downloads
		setting += "+path"
	}
	other, err := findTool(m, "GOTOOLCHAIN="+setting)
	if err == nil {
		_, err = other.run("list", "-m") // unlike go env, it fails if the module needs a newer Go
	}
	if err == nil {
		err = other.checkPatches(patches)
	}
	if err != nil {
		return nil, fmt.Errorf("%w\nswitch to %s: %w", unfit, tested, err)
	}
	return other, nil
}

// checkPatches returns an error unless the patches of sim/detrt apply to the toolchain, and also those of the
// additional ones that change a package of its standard library.
func (t *tool) checkPatches(additional []overlay.Patch) error {
	patches, err := detrt.Patches(t.Version)
	if err != nil {
		return err
	}
	for _, p := range additional {
		if _, err := os.Stat(filepath.Join(t.GOROOT, "src", path.Dir(p.File))); err == nil {
			patches = append(patches, p)
		}
	}
	return overlay.Fit(t.roots(), patches)
}
