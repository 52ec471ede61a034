//go:build platforms

package platforms

import (
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"testing"
	"time"
)

func TestMain(m *testing.M) {
	if os.Getpid() != 1 {
		if err := rerunInNamespaces(); err != nil {
			log.Fatal(err)
		}
		return
	}
	if out, err := exec.Command("ip", "link", "set", "lo", "up").CombinedOutput(); err != nil {
		log.Fatalf("ip link set lo up: %v\n%s", err, out)
	}
	m.Run()
}

// rerunInNamespaces runs this program as the first process of new namespaces, and then removes its temporary files.
func rerunInNamespaces() error {
	if out, err := exec.Command("go", "mod", "download").CombinedOutput(); err != nil { // while there is a network
		return fmt.Errorf("go mod download: %w\n%s", err, out)
	}
	temp, err := os.MkdirTemp("", "tribune-platforms-")
	if err != nil {
		return err
	}
	args := []string{"--net", "--mount-proc", "--pid", "--kill-child"}
	if os.Getuid() != 0 {
		args = append(args, "--map-root-user")
	}
	cmd := exec.Command("unshare", append(args, os.Args...)...)
	cmd.Env = append(os.Environ(), "TMPDIR="+temp)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	return errors.Join(cmd.Run(), os.RemoveAll(temp))
}

// hangTimeout limits each step, with a margin for emulation on a busy machine.
const hangTimeout = 3 * time.Minute

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
