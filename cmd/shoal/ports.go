package main

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"
)

const peerPortOffset = 10000

// noAddress is announced in place of a TCP port that is not open. The ring map needs an address for every member, and
// the configured port may belong to another server.
const noAddress = "127.0.0.1:1"

// clusterFlags are Redis Cluster's directives for addresses. --peer, --announce and --announce-peer override them.
type clusterFlags struct {
	ip, hostname                    string
	port, announcePort, announceBus uint16
}

func (c *clusterFlags) add(f *pflag.FlagSet) {
	f.Uint16Var(&c.port, "cluster-port", 0, "`port` for nodes on the addresses of --bind, if --peer is not set")
	f.StringVar(&c.ip, "cluster-announce-ip", "", "`host` of --announce and --announce-peer, if those are not set")
	f.StringVar(&c.hostname, "cluster-announce-hostname", "", "`host` of --announce, if that is not set")
	f.Uint16Var(&c.announcePort, "cluster-announce-port", 0, "`port` of --announce, if that is not set")
	f.Uint16Var(&c.announceBus, "cluster-announce-bus-port", 0, "`port` of --announce-peer, if that is not set")
}

// portOr returns a port as text, or the fallback if the port is 0.
func portOr(port uint16, otherwise string) string {
	if port == 0 {
		return otherwise
	}
	return strconv.Itoa(int(port))
}

// addresses decides where the node listens, and which addresses it tells clients and other nodes.
func (s *settings) addresses() error {
	o, e := &s.Options, &s.endpoints
	port, err := s.clientAddresses()
	if err != nil {
		return err
	}
	primary := bindAddress{host: "127.0.0.1"}
	if len(e.clients) > 0 {
		primary = e.clients[0]
	}
	o.Listen, e.socket = net.JoinHostPort(primary.host, port), o.Socket
	if port == "0" && o.TLS.Port != 0 { // the other ports then follow from the TLS port
		port, e.noPlainPort = strconv.Itoa(o.TLS.Port), true
	}
	hasTCP := len(e.clients) > 0 && (!e.noPlainPort || o.TLS.Port != 0)
	if !hasTCP && o.Socket == "" {
		return errors.New("the node is configured to not listen anywhere: set --bind and --port, --tls-port or " +
			"--unixsocket")
	}
	if err := s.peerAddresses(port, hasTCP); err != nil {
		return err
	}
	_, peerPort, _ := net.SplitHostPort(o.Peer)
	for i, a := range o.Join {
		if _, _, err := net.SplitHostPort(a); err != nil && a != "" { // the others have the same port
			o.Join[i] = net.JoinHostPort(strings.Trim(a, "[]"), peerPort)
		}
	}
	c, protected := &s.cluster, !strings.EqualFold(s.Lookup("protected-mode").Value.String(), "no")
	if o.Announce == "" && !hasTCP {
		o.Announce = noAddress
	} else if o.Announce == "" {
		host := cmp.Or(c.hostname, c.ip)
		if host == "" {
			host = reachedAt(primary, s.admitsAll && protected, o.Join)
		}
		o.Announce = net.JoinHostPort(host, portOr(c.announcePort, port))
	}
	if o.AnnouncePeer == "" {
		host := c.ip
		if host == "" {
			host = reachedAt(e.peers[0], len(o.Secret) == 0, o.Join)
		}
		o.AnnouncePeer = net.JoinHostPort(host, portOr(c.announceBus, peerPort))
	}
	s.warnOfMissingIPv6()
	return nil
}

// clientAddresses reads --listen, --bind and --port, and returns the port. Each of the last two replaces its part of
// --listen if it comes from a higher source.
func (s *settings) clientAddresses() (port string, err error) {
	e := &s.endpoints
	decides := func(part string) bool { return s.from["listen"] > 0 && s.from["listen"] >= s.from[part] }
	host, port, err := net.SplitHostPort(s.listen)
	if err != nil && (decides("bind") || decides("port")) {
		return "", fmt.Errorf("--listen %q: want host:port", s.listen)
	}
	if !decides("port") {
		port, e.noPlainPort = strconv.Itoa(int(s.port)), s.port == 0
	}
	if decides("bind") {
		s.bind = host
		if isAny(host) {
			s.bind, host = defaultBind, ""
		}
		e.clients = []bindAddress{{host: host}}
		return port, nil
	}
	present := slices.DeleteFunc(parseBind(s.bind), func(a bindAddress) bool {
		missing := a.optional && !machineHas(a)
		if missing && s.Changed("bind") {
			s.Log.Info("skipping an optional bind address that this machine does not have", "address", a.host)
		}
		return missing
	})
	announced, _, _ := net.SplitHostPort(s.AnnouncePeer)
	e.clients = primaryFirst(withoutOverlap(present), cmp.Or(announced, s.cluster.ip))
	return port, nil
}

// peerAddresses decides where the node listens for other nodes: at --peer, else on every address that clients use. A
// node that opens no TCP port for clients opens none for nodes either, unless it is told to.
func (s *settings) peerAddresses(clientPort string, hasTCP bool) error {
	o, e := &s.Options, &s.endpoints
	switch {
	case o.Peer != "":
		host, _, err := net.SplitHostPort(o.Peer)
		if err != nil {
			return fmt.Errorf("--peer %q: want host:port", o.Peer)
		}
		e.peers = []bindAddress{{host: host}}
		return nil
	case s.cluster.port != 0 && len(e.clients) > 0:
		o.Peer = net.JoinHostPort(e.clients[0].host, portOr(s.cluster.port, ""))
	case hasTCP:
		n, err := strconv.Atoi(clientPort)
		if err != nil || n+peerPortOffset > 65535 {
			return fmt.Errorf("client port %s + 10000 is not a valid port: set --peer", clientPort)
		}
		o.Peer = net.JoinHostPort(e.clients[0].host, strconv.Itoa(n+peerPortOffset))
	case len(o.Join) > 0 || o.Expect > 1 || o.AnnouncePeer != "":
		return errors.New("without a client TCP port there is no default peer port: set --peer HOST:PORT")
	default:
		o.Peer, o.AnnouncePeer = noAddress, noAddress
		o.Log.Info("the node opens no TCP port, so other nodes cannot reach it: set --peer to use it in a cluster")
		return nil
	}
	e.peers = e.clients
	return nil
}

// warnOfMissingIPv6 tells the operator of an IPv6 cluster that bind * is not enough.
func (s *settings) warnOfMissingIPv6() {
	isIPv6 := func(addr string) bool { return strings.HasPrefix(addr, "[") }
	onlyIPv4 := !slices.ContainsFunc(s.endpoints.peers, func(a bindAddress) bool { return a.family != ipv4 })
	if onlyIPv4 && (isIPv6(s.AnnouncePeer) || slices.ContainsFunc(s.Join, isIPv6)) {
		s.Log.Warn("the cluster uses IPv6, but bind names only IPv4 addresses: use bind * -::* to listen on both",
			"bind", s.bind)
	}
}

// reachedAt returns the host at which a listener can be reached. For a wildcard, that is this machine's address, or the
// loopback address if only local connections are accepted.
func reachedAt(a bindAddress, localOnly bool, join []string) string {
	switch {
	case !isAny(a.host):
		return a.host
	case localOnly:
		return a.family.loopback()
	}
	return ownAddress(join, a.family)
}
