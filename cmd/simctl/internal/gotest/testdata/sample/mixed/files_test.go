package mixed

import (
	"os"
	"testing"
	"time"
)

func TestInstalledFile(t *testing.T) {
	if _, err := os.ReadFile("/etc/os-release"); err != nil {
		t.Fatal(err)
	}
}

func TestInstalledSilently(t *testing.T) {
	_, fileErr := os.ReadFile("/etc/os-release")
	_, dirErr := os.Stat("/var/lib")
	require(t, fileErr == nil && dirErr == nil)
}

func TestInstalledZoneIsNotNeeded(t *testing.T) { t.Skip("skipped at", time.Now()) }

func TestOwnFaultAfterProbe(t *testing.T) {
	_, _ = os.ReadFile("/etc/os-release")
	wrong(t)
}

func TestOwnFaultRemovedFile(t *testing.T) {
	dir, _ := os.Getwd()
	name := dir + "/usage.go"
	_ = os.Remove(name)
	if _, err := os.ReadFile(name); err != nil {
		t.Fatal(err)
	}
}
