package kernel

import (
	"encoding/binary"
	"net/netip"
	"syscall"

	"golang.org/x/sys/unix"
)

// netlink is a socket that reports the interfaces of the machine: lo and eth0.
type netlink struct {
	connectionless
	process *Process
	reply   []byte
}

func (n *netlink) write(b []byte) (int, syscall.Errno) { return n.send(b, nil) }
func (n *netlink) stat() fileStat                      { return fileStat{mode: unix.S_IFSOCK | 0o777} }
func (n *netlink) close() syscall.Errno                { return 0 }
func (n *netlink) bind([]byte) syscall.Errno           { return 0 }
func (n *netlink) kind() int32                         { return unix.SOCK_RAW }

func (n *netlink) localAddr() []byte {
	b := make([]byte, unix.SizeofSockaddrNetlink)
	binary.NativeEndian.PutUint16(b, unix.AF_NETLINK)
	binary.NativeEndian.PutUint32(b[4:], pid)
	return b
}

func (n *netlink) read(b []byte) (int, syscall.Errno) {
	size := copy(b, n.reply)
	n.reply = n.reply[size:]
	return size, 0
}

func (n *netlink) receive(b []byte, peek bool) (received, syscall.Errno) {
	r := received{size: copy(b, n.reply), from: make([]byte, unix.SizeofSockaddrNetlink)}
	binary.NativeEndian.PutUint16(r.from, unix.AF_NETLINK)
	if !peek {
		n.reply = n.reply[r.size:]
	}
	return r, 0
}

// send handles a request: a header with its type in bytes 4 and 5, and its sequence number in bytes 8
// to 11.
func (n *netlink) send(b, _ []byte) (int, syscall.Errno) {
	if len(b) < unix.SizeofNlMsghdr {
		return 0, unix.EINVAL
	}
	a := netlinkReply{sequence: binary.NativeEndian.Uint32(b[8:])}
	addrs, _ := n.process.Net.Addrs() // never fails
	loopback := []netip.Addr{netip.AddrFrom4([4]byte{127, 0, 0, 1}), netip.IPv6Loopback()}
	switch binary.NativeEndian.Uint16(b[4:]) {
	case unix.RTM_GETLINK:
		const up = unix.IFF_UP | unix.IFF_RUNNING
		a.link(1, "lo", up|unix.IFF_LOOPBACK)
		a.link(2, "eth0", up|unix.IFF_BROADCAST|unix.IFF_MULTICAST)
	case unix.RTM_GETADDR:
		a.addresses(1, loopback)
		a.addresses(2, addrs)
	}
	a.message(unix.NLMSG_DONE, make([]byte, 4))
	n.reply = a.all
	return len(b), 0
}

// netlinkReply builds the response to a request, see rtnetlink(7).
type netlinkReply struct {
	sequence uint32
	all      []byte
}

func (a *netlinkReply) message(kind uint16, body []byte) {
	a.all = binary.NativeEndian.AppendUint32(a.all, uint32(unix.SizeofNlMsghdr+len(body)))
	a.all = binary.NativeEndian.AppendUint16(a.all, kind)
	a.all = binary.NativeEndian.AppendUint16(a.all, unix.NLM_F_MULTI)
	a.all = binary.NativeEndian.AppendUint32(a.all, a.sequence)
	a.all = binary.NativeEndian.AppendUint32(a.all, pid)
	a.all = append(a.all, body...)
}

func attribute(to []byte, kind uint16, value []byte) []byte {
	const header = 4
	to = binary.NativeEndian.AppendUint16(to, uint16(header+len(value)))
	to = binary.NativeEndian.AppendUint16(to, kind)
	to = append(to, value...)
	for len(to)%4 != 0 {
		to = append(to, 0)
	}
	return to
}

func (a *netlinkReply) link(index uint32, name string, flags uint32) {
	b := make([]byte, unix.SizeofIfInfomsg)
	binary.NativeEndian.PutUint32(b[4:], index)
	binary.NativeEndian.PutUint32(b[8:], flags)
	b = attribute(b, unix.IFLA_IFNAME, []byte(name+"\x00"))
	const mtu = 1500
	b = attribute(b, unix.IFLA_MTU, binary.NativeEndian.AppendUint32(nil, mtu))
	if name != "lo" {
		b = attribute(b, unix.IFLA_ADDRESS, []byte{2, 0, 0, 0, 0, byte(index)})
	}
	a.message(unix.RTM_NEWLINK, b)
}

func (a *netlinkReply) addresses(index uint32, all []netip.Addr) {
	for _, ip := range all {
		family, bits := byte(unix.AF_INET), byte(16)
		switch {
		case ip == netip.IPv6Loopback():
			family, bits = unix.AF_INET6, 128
		case ip.Is6():
			family, bits = unix.AF_INET6, 64
		case ip.IsLoopback():
			bits = 8
		}
		b := binary.NativeEndian.AppendUint32([]byte{family, bits, 0, 0}, index)
		b = attribute(b, unix.IFA_ADDRESS, ip.AsSlice())
		if ip.Is4() {
			b = attribute(b, unix.IFA_LOCAL, ip.AsSlice())
		}
		a.message(unix.RTM_NEWADDR, b)
	}
}

// connectionless provides stubs of the connection-related methods of socketObject.
type connectionless struct{}

func (connectionless) listening() bool                       { return false }
func (connectionless) listen(int) syscall.Errno              { return unix.EOPNOTSUPP }
func (connectionless) accept() (socketObject, syscall.Errno) { return nil, unix.EOPNOTSUPP }
func (connectionless) connect([]byte) syscall.Errno          { return 0 }
func (connectionless) shutdown(bool, bool) syscall.Errno     { return unix.EOPNOTSUPP }
func (connectionless) peer() []byte                          { return nil }
func (connectionless) failure() syscall.Errno                { return 0 }
