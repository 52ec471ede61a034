package kernel

import (
	"fmt"
	"net/netip"
	"slices"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"tribune/sim/detrt"
)

// controlMessages returns the control messages (cmsg(3)) that recvmsg reports for a datagram sent to an address.
func controlMessages(d *descriptor, to netip.Addr) (messages [][]byte) {
	index := int32(2) // eth0
	if to.IsLoopback() {
		index = 1
	}
	if to.IsValid() && d.settings.value(ipv6(unix.IPV6_RECVPKTINFO), 0) != 0 {
		messages = append(messages, unix.PktInfo6(&unix.Inet6Pktinfo{Addr: to.As16(), Ifindex: uint32(index)}))
	}
	if to.Is4() && d.settings.value(ip(unix.IP_PKTINFO), 0) != 0 {
		messages = append(messages,
			unix.PktInfo4(&unix.Inet4Pktinfo{Ifindex: index, Spec_dst: to.As4(), Addr: to.As4()}))
	}
	return messages
}

// putControl writes the control messages of recvmsg to the caller's buffer, up to the first that does not fit.
func putControl(h *unix.Msghdr, messages [][]byte) {
	buf, n := unsafe.Slice(h.Control, h.Controllen), 0
	for _, m := range messages {
		if len(m) > len(buf)-n {
			h.Flags |= unix.MSG_CTRUNC
			break
		}
		n += copy(buf[n:], m)
	}
	h.SetControllen(n)
}

// sourceAddress returns the source address in the control messages of sendmsg, if there is one. Any other
// control message is reported as an unsupported feature.
func (p *Process) sourceAddress(c detrt.Call) (from netip.Addr, _ syscall.Errno) {
	h := messageHeader(c)
	if h.Controllen == 0 {
		return from, 0
	}
	messages, err := unix.ParseSocketControlMessage(slices.Clone(unsafe.Slice(h.Control, h.Controllen)))
	if err != nil {
		return from, unix.EINVAL
	}
	for _, m := range messages {
		switch id := (optionID{m.Header.Level, m.Header.Type}); {
		case id == ip(unix.IP_PKTINFO) && len(m.Data) >= unix.SizeofInet4Pktinfo:
			from = netip.AddrFrom4([4]byte(m.Data[4:]))
		case id == ipv6(unix.IPV6_PKTINFO) && len(m.Data) >= unix.SizeofInet6Pktinfo:
			from = netip.AddrFrom16([16]byte(m.Data)).Unmap()
		case id == solSocket(unix.SCM_RIGHTS):
			return from, p.unsupportedFeature(c, "descriptors in messages (SCM_RIGHTS)")
		default:
			return from, p.unsupportedFeature(c, fmt.Sprintf("the control message %d of level %d", id.number, id.level))
		}
	}
	if from.IsUnspecified() {
		return netip.Addr{}, 0
	}
	return from, 0
}
