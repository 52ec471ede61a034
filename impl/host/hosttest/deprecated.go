package hosttest

import (
	"net/netip"

	"tribune/impl/host"
)

// HostWith is like Host, but uses commands as the host.Exec.
//
// Deprecated: Use package harness/lab, whose machines run commands.
func (n *Network) HostWith(name string, address netip.Addr, disk host.FS, commands Commands) host.Host {
	return machine{name, stack{n, address}, disk, commands}
}

// Mend is the former name of [Network.Heal].
//
// Deprecated: Use [Network.Heal].
func (n *Network) Mend(a netip.Addr) { n.Heal(a) }
