//go:build !linux

package harness

import "net/netip"

func socketInode(_, _ netip.AddrPort) uint32 { return 0 }
