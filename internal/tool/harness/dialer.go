package harness

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
)

// owner finds which of the processes holds the other end of a connection that was accepted on this machine. Nodes dial
// from any free port, so the address does not tell; the kernel's table of sockets does. ok is false when none has it.
func owner(conn net.Conn, pids []int) (i int, ok bool) {
	dialer, err1 := netip.ParseAddrPort(conn.RemoteAddr().String())
	dialed, err2 := netip.ParseAddrPort(conn.LocalAddr().String())
	if err1 != nil || err2 != nil {
		return 0, false
	}
	inode := socketInode(dialer, dialed)
	if inode == 0 {
		return 0, false
	}
	for i, pid := range pids {
		if pid != 0 && holds(pid, fmt.Sprintf("socket:[%d]", inode)) {
			return i, true
		}
	}
	return 0, false
}

// holds reports whether the process has the file open.
func holds(pid int, name string) bool {
	dir := fmt.Sprintf("/proc/%d/fd", pid)
	entries, err := os.ReadDir(dir)
	if err != nil {
		return false
	}
	for _, e := range entries {
		if link, err := os.Readlink(filepath.Join(dir, e.Name())); err == nil && link == name {
			return true
		}
	}
	return false
}
