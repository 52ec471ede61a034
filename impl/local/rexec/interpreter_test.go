package rexec

import (
	"slices"
	"testing"
)

func TestInterpreter(t *testing.T) {
	for _, c := range []struct {
		goos, script string
		args         []string
		ext          string
	}{
		{"linux", "echo a\n", []string{"/bin/sh"}, ""},
		{"linux", "\x7fELF\x00", nil, ""},
		{"windows", "echo a\r\n", []string{"cmd.exe", "/Q", "/C", "call"}, ".cmd"},
		{"windows", "MZ\x90\x00", nil, ".exe"},
		{"windows", "#!python\r\n", []string{"python"}, ""},
		{"windows", "#!cmd /C\r\n", []string{"cmd", "/C"}, ".cmd"},
		{"windows", "#! PowerShell.exe  -File\r\n", []string{"PowerShell.exe", "-File"}, ".ps1"},
	} {
		if args, ext := interpreter(c.goos, []byte(c.script)); !slices.Equal(args, c.args) || ext != c.ext {
			t.Errorf("interpreter(%q, %q) = %q, %q, want %q, %q", c.goos, c.script, args, ext, c.args, c.ext)
		}
	}
}
