package local_test

import (
	"errors"
	"strings"
	"syscall"
	"testing"

	"tribune/impl/api"
	"tribune/impl/local"
	"tribune/sim/simdisk"
)

// withMaintenance calls f for the maintenance of the node and of a service, with the ID of its check and a function that sets it.
func withMaintenance(t *testing.T, f func(a *agent, id string, set func(on bool) error)) {
	t.Run("node", func(t *testing.T) {
		withAgent(t, func(a *agent) {
			f(a, api.NodeMaintenanceID, func(on bool) error { return a.NodeMaintenance(on, "", "") })
		})
	})
	t.Run("service", func(t *testing.T) {
		withAgent(t, func(a *agent) {
			a.must(a.AddService(web(), false))
			a.wantWrites("register web1")
			f(a, api.ServiceMaintenance+"web1", func(on bool) error { return a.ServiceMaintenance("web1", on, "", "") })
		})
	})
}

func (a *agent) wantDiskError(err, want error, text string) {
	a.Helper()
	if !errors.Is(err, want) || !strings.Contains(err.Error(), text) {
		a.Errorf("change of the maintenance = %v, want %v with the text %q", err, want, text)
	}
}

func TestMaintenanceOnFullDisk(t *testing.T) {
	withMaintenance(t, func(a *agent, id string, set func(on bool) error) {
		full := simdisk.FailRule{Op: "write", Err: syscall.ENOSPC}
		heal := a.disk.Fail(full)
		for range 2 {
			a.wantDiskError(set(true), full.Err, "is enabled, but is not saved")
		}
		a.wantWrites("register " + id + " critical")
		heal()
		a.must(set(true))
		defer a.disk.Fail(full)()
		a.must(set(true)) // it is saved now
		a.restart(local.Definitions{})
		a.must(set(true))
		a.wantWrites("")
	})
}

func TestMaintenanceOnReadOnlyDisk(t *testing.T) {
	withMaintenance(t, func(a *agent, id string, set func(on bool) error) {
		readOnly := simdisk.FailRule{Err: syscall.EROFS}
		heal := a.disk.Fail(readOnly)
		a.wantDiskError(set(true), readOnly.Err, "is enabled")
		a.wantWrites("register " + id + " critical")
		a.wantDiskError(set(false), readOnly.Err, "is disabled")
		a.wantWrites("deregister " + id)
		heal()

		a.must(set(true))
		a.wantWrites("register " + id + " critical")
		defer a.disk.Fail(readOnly)()
		a.wantDiskError(set(false), readOnly.Err, "remove the file")
		a.wantWrites("") // a saved maintenance stays, since the next start would bring it back
	})
}
