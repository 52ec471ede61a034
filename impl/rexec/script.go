package rexec

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
)

// scriptPrefix is the prefix of the names of script files; a session's ID follows.
const scriptPrefix = "rexec-"

// scriptCommand writes a script to a file and returns the command to run it; the caller must call cleanup after
// it exits.
func (r *Runner) scriptCommand(call Call, script []byte) (args []string, cleanup func(), err error) {
	file := filepath.Join(r.config.Dir, scriptPrefix+call.Session)
	if !filepath.IsAbs(file) {
		file = "./" + file // otherwise it could be looked up in PATH, or taken for an option
	}
	cleanup = func() {
		if err := os.Remove(file); err != nil {
			r.config.Logger.Warn("could not remove a script", "file", file, "error", err)
		}
	}
	return scriptArgs(file, script), cleanup, r.writeScript(file, script)
}

func (r *Runner) writeScript(file string, script []byte) error {
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o700)
	if err != nil {
		return err
	}
	_, err = f.Write(script)
	if err = errors.Join(err, f.Close()); err != nil {
		err = errors.Join(err, os.Remove(file))
	}
	return err
}

// scriptArgs returns the command to run a script file: with the interpreter named in its first
// line, as the system would, or with the shell. A script is not executed directly, since the data
// directory may be mounted with noexec; only a binary is.
func scriptArgs(file string, script []byte) []string {
	first, _, _ := bytes.Cut(script, []byte("\n"))
	line, hasShebang := strings.CutPrefix(string(first), "#!")
	interpreter, option, _ := strings.Cut(strings.ReplaceAll(strings.Trim(line, " \t"), "\t", " "), " ")
	switch option = strings.Trim(option, " "); {
	case bytes.ContainsRune(first, 0):
		return []string{file}
	case !hasShebang || interpreter == "":
		return []string{"/bin/sh", file}
	case option == "":
		return []string{interpreter, file}
	}
	return []string{interpreter, option, file}
}

// removeScripts removes all script files. None may be running.
func (r *Runner) removeScripts() error {
	entries, err := os.ReadDir(r.config.Dir)
	for _, f := range entries {
		if strings.HasPrefix(f.Name(), scriptPrefix) {
			err = errors.Join(err, os.Remove(filepath.Join(r.config.Dir, f.Name())))
		}
	}
	return err
}
