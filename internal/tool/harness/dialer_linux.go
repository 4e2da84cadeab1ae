package harness

import (
	"encoding/binary"
	"net/netip"

	"golang.org/x/sys/unix"
)

// Of struct inet_diag_req_v2 and struct inet_diag_msg: see sock_diag(7).
const (
	diagRequestSize = 56
	diagInodeAt     = 68
)

// socketInode is the number of the IPv4 socket with these two ends, 0 when there is none. The kernel is asked for that
// one socket: to read its whole table for each connection takes more of a busy machine than the nodes do.
func socketInode(local, remote netip.AddrPort) uint32 {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return 0
	}
	defer unix.Close(fd)
	native := binary.NativeEndian
	message := make([]byte, unix.SizeofNlMsghdr+diagRequestSize)
	native.PutUint32(message, uint32(len(message)))
	native.PutUint16(message[4:], unix.SOCK_DIAG_BY_FAMILY)
	native.PutUint16(message[6:], unix.NLM_F_REQUEST)
	request := message[unix.SizeofNlMsghdr:]
	request[0], request[1] = unix.AF_INET, unix.IPPROTO_TCP
	native.PutUint32(request[4:], ^uint32(0)) // in any state
	binary.BigEndian.PutUint16(request[8:], local.Port())
	binary.BigEndian.PutUint16(request[10:], remote.Port())
	copy(request[12:], local.Addr().Unmap().AsSlice())
	copy(request[28:], remote.Addr().Unmap().AsSlice())
	native.PutUint64(request[48:], ^uint64(0)) // with any cookie
	if _, err := unix.Write(fd, message); err != nil {
		return 0
	}
	answer := make([]byte, 1024)
	n, err := unix.Read(fd, answer)
	if err != nil || n < unix.SizeofNlMsghdr+diagInodeAt+4 || native.Uint16(answer[4:]) != unix.SOCK_DIAG_BY_FAMILY {
		return 0
	}
	return native.Uint32(answer[unix.SizeofNlMsghdr+diagInodeAt:])
}
