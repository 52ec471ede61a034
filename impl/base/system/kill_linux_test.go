package system

import (
	"bufio"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"testing"
)

// On a terminal a command has no process group of its own, so only the session tells a service from the command's other children.
func TestKillEarlierSparesAnotherSession(t *testing.T) {
	if _, err := exec.LookPath("setsid"); err != nil {
		t.Skip(err)
	}
	pipe := func() (r, w *os.File) {
		r, w, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _, _ = r.Close(), w.Close() })
		return r, w
	}
	held, release := pipe()
	r, w := pipe()
	cmd := exec.Command("sh", "-c", `(read line <&3; echo child) & setsid sh -c 'echo up; read line <&3; echo service' & wait`)
	cmd.Stdout = w
	cmd.ExtraFiles = []*os.File{held}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	_ = w.Close() // so that the output ends with the processes
	output := bufio.NewReader(r)
	if _, err := output.ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	tree := processTree{known: []int{cmd.Process.Pid}, stopped: math.MaxInt64}
	tree.killEarlier()
	_ = cmd.Wait() // it was killed
	fmt.Fprint(release, "\n\n")
	if got, err := io.ReadAll(output); err != nil || string(got) != "service\n" {
		t.Errorf("the survivors of killEarlier() print %q, %v; want only the service", got, err)
	}
}
