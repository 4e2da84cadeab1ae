//go:build !linux

package main

import "net/netip"

func socketInode(_, _ netip.AddrPort) uint32 { return 0 }
