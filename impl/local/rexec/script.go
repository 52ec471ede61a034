package rexec

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
)

// scriptPrefix is the prefix of the names of script files; a session's ID follows.
const scriptPrefix = "rexec-"

// scriptCommand writes a script to a file and returns the command to run it; the caller must call cleanup after
// it exits.
func (r *Runner) scriptCommand(call Call, script []byte) (args []string, cleanup func(), err error) {
	program, ext := interpreter(runtime.GOOS, script)
	// A relative name could be looked up in PATH, or taken for an option.
	file, err := filepath.Abs(filepath.Join(r.config.Dir, scriptPrefix+call.Session+ext))
	if err != nil {
		return nil, nil, err
	}
	cleanup = func() {
		if err := os.Remove(file); err != nil {
			r.config.Logger.Warn("could not remove a script", "file", file, "error", err)
		}
	}
	return append(program, file), cleanup, r.writeScript(file, script)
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

// interpreter returns the arguments that precede the name of a script's file, and the extension that the name needs.
// The interpreter is the one in the script's first line, as on Unix, or else the shell. A script is not executed
// directly, since the data directory may be mounted with noexec; only a binary is.
func interpreter(goos string, script []byte) (args []string, ext string) {
	first, _, _ := bytes.Cut(script, []byte("\n"))
	line, hasShebang := strings.CutPrefix(string(first), "#!")
	program, option, _ := strings.Cut(strings.ReplaceAll(strings.TrimSpace(line), "\t", " "), " ")
	isBinary, forShell := bytes.ContainsRune(first, 0), !hasShebang || program == ""
	switch {
	case isBinary && goos == "windows":
		return nil, ".exe"
	case isBinary:
		return nil, ""
	case forShell && goos == "windows":
		return []string{"cmd.exe", "/Q", "/C", "call"}, ".cmd" // without call, it may strip the quotes of the name
	case forShell:
		return []string{"/bin/sh"}, ""
	}
	args = []string{program}
	if option != "" {
		args = append(args, strings.TrimSpace(option))
	}
	switch strings.TrimSuffix(strings.ToLower(filepath.Base(program)), ".exe") {
	case "cmd":
		ext = ".cmd"
	case "powershell", "pwsh":
		ext = ".ps1"
	}
	return args, ext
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
