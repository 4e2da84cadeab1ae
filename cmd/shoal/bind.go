package main

import (
	"net"
	"net/netip"
	"slices"
	"strings"
)

// defaultBind is Redis's: every IPv4 address, and every IPv6 address if the machine has IPv6.
const defaultBind = "* -::*"

// family is the suffix that limits Go's networks "tcp" and "udp" to one version of IP.
type family string

const (
	anyFamily family = ""
	ipv4      family = "4"
	ipv6      family = "6"
)

// bindAddress is one address to listen on.
type bindAddress struct {
	host     string // "" with anyFamily: every address of both families
	family   family
	optional bool // it was written -ADDRESS: the machine need not have it
}

// parseBind reads the value of bind as Redis does: * and 0.0.0.0 are IPv4 only, ::* and :: are IPv6 only, and the
// empty value is no address at all. The one exception is a lone *, which stays all addresses of both families so that
// an IPv6 cluster survives an upgrade.
func parseBind(value string) (list []bindAddress) {
	if strings.TrimSpace(value) == "*" {
		value = defaultBind
	}
	for _, word := range strings.Fields(value) {
		var a bindAddress
		a.host, a.optional = strings.CutPrefix(word, "-")
		switch a.host {
		case "*":
			a.host = "0.0.0.0"
		case "::*":
			a.host = "::"
		case "":
			a.host = word // not an address, and must not become "every address"
		}
		if ip, err := netip.ParseAddr(a.host); err == nil {
			a.host, a.family = ip.Unmap().String(), familyOf(ip)
		}
		list = append(list, a)
	}
	return list
}

func familyOf(ip netip.Addr) family {
	if ip.Unmap().Is4() {
		return ipv4
	}
	return ipv6
}

// covers reports whether a listener on a also accepts connections to host. A name counts as IPv4, as in Redis.
func (a bindAddress) covers(host string) bool {
	of := ipv4
	if ip, err := netip.ParseAddr(host); err == nil {
		host, of = ip.Unmap().String(), familyOf(ip)
	}
	return a.host == host || isAny(a.host) && (a.family == anyFamily || a.family == of)
}

// withoutOverlap removes the addresses that others cover, since a port cannot be opened twice. The wildcards of both
// families become one dual-stack address.
func withoutOverlap(list []bindAddress) (kept []bindAddress) {
	for _, a := range list {
		if !slices.ContainsFunc(kept, func(k bindAddress) bool { return k.covers(a.host) }) {
			kept = append(slices.DeleteFunc(kept, func(k bindAddress) bool { return a.covers(k.host) }), a)
		}
	}
	if len(kept) == 2 && isAny(kept[0].host) && isAny(kept[1].host) {
		return []bindAddress{{}}
	}
	return kept
}

// primaryFirst moves the address that the node announces and gossips on to the front: the one announced to peers, if
// that is set, or else the first required address that other machines can reach.
func primaryFirst(list []bindAddress, announced string) []bindAddress {
	for _, fits := range []func(bindAddress) bool{
		func(a bindAddress) bool { return net.ParseIP(announced) != nil && a.covers(announced) },
		func(a bindAddress) bool {
			return !a.optional && !isLoopback(a.host) && (a.family != anyFamily || a == list[0])
		},
		func(a bindAddress) bool { return a.family == ipv4 && isAny(a.host) },
	} {
		if i := slices.IndexFunc(list, fits); i >= 0 {
			return slices.Concat(list[i:i+1], list[:i], list[i+1:])
		}
	}
	return list
}
