package launch

import (
	"os"
	"os/exec"
	"testing"
)

func TestFindToolCleansModuleCache(t *testing.T) {
	cache := t.TempDir()
	found, err := findTool(module{dir: "."}, "GOMODCACHE="+cache+"/")
	if err != nil {
		t.Fatal(err)
	}
	if found.GOMODCACHE != cache {
		t.Errorf("findTool() with a final slash: GOMODCACHE = %q, want %q", found.GOMODCACHE, cache)
	}
}

func TestIsChild(t *testing.T) {
	if isChild(os.Getppid()) {
		t.Error("isChild(the parent) = true, want false")
	}

	child := exec.Command("go", "version")
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	if !isChild(child.Process.Pid) {
		t.Error("isChild(a child) = false, want true")
	}
	if err := child.Wait(); err != nil {
		t.Errorf("Wait() after isChild() = %v, want the child's successful exit", err)
	}
}
