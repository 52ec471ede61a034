package outside

import (
	"net"
	"os"
	"os/exec"
	"testing"
)

func TestCommand(t *testing.T) { _ = exec.Command("sh", "-c", "true").Run() }

func TestOwnBinary(t *testing.T) { _ = exec.Command(os.Args[0]).Run() }

func TestName(t *testing.T) {
	if _, err := net.Dial("tcp", "service.invalid:80"); err != nil {
		t.Fatal(err)
	}
}

func TestAddress(t *testing.T) {
	if _, err := net.Dial("tcp", "192.0.2.1:80"); err != nil {
		t.Skip(err)
	}
}

func TestAllocations(t *testing.T) { testing.AllocsPerRun(1, func() {}) }
