package main

import (
	"net"
	"time"
)

// isAny reports whether a host to listen on stands for all addresses of the machine.
func isAny(host string) bool {
	ip := net.ParseIP(host)
	return host == "" || host == "*" || host == "::*" || ip != nil && ip.IsUnspecified()
}

func isLoopback(host string) bool {
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}

func (f family) loopback() string {
	if f == ipv6 {
		return "::1"
	}
	return "127.0.0.1"
}

// machineHas reports whether this machine can listen on an address.
func machineHas(a bindAddress) bool {
	conn, err := net.ListenPacket("udp"+string(a.family), net.JoinHostPort(a.host, "0"))
	if err == nil {
		_ = conn.Close()
	}
	return err == nil
}

// ownAddress returns this machine's address in a family, as the join targets see it, or else as other machines do. It
// sends nothing but DNS queries.
func ownAddress(join []string, f family) string {
	near := 0
	for _, a := range join {
		if ip := sourceAddress(a, f); ip != "" && !isLoopback(ip) {
			return ip
		} else if ip != "" {
			near++
		}
	}
	if near > 0 && near == len(join) {
		return f.loopback()
	}
	for _, far := range []string{"192.0.2.1:9", "[2001:db8::1]:9"} { // reserved for documentation, so no host has them
		if ip := sourceAddress(far, f); ip != "" {
			return ip
		}
	}
	addrs, _ := net.InterfaceAddrs()
	for _, a := range addrs {
		if n, ok := a.(*net.IPNet); ok && n.IP.IsGlobalUnicast() && (bindAddress{family: f}).covers(n.IP.String()) {
			return n.IP.String()
		}
	}
	return f.loopback()
}

// sourceAddress returns the local address that this machine would use to reach another one, or "" if it has no route.
func sourceAddress(addr string, f family) string {
	conn, err := net.DialTimeout("udp"+string(f), addr, 2*time.Second)
	if err != nil {
		return ""
	}
	defer conn.Close()
	host, _, _ := net.SplitHostPort(conn.LocalAddr().String())
	return host
}
