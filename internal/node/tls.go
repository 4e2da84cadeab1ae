package node

import (
	"errors"
	"fmt"
	"net"
	"strconv"

	"shoal/internal/transport/secure"
	"shoal/internal/transport/tcp"
)

// TLS says which connections use TLS. The zero value means none.
type TLS struct {
	Certificates *secure.Certificates // required by all other fields
	// Port is for clients, on the host of Options.Listen; 0: none. If the port of Listen is 0, it is the only one.
	Port         int
	AnnouncePort int          // announced to clients; default: Port
	Cluster      tcp.Security // of connections with other nodes
}

// applyTLSDefaults fills in the client ports. It returns the port from which the default peer port derives.
func (o *Options) applyTLSDefaults(host, port string) (string, error) {
	switch t := &o.TLS; {
	case t.Certificates == nil && (t.Port != 0 || t.Cluster != tcp.Plain):
		return "", errors.New("TLS needs a certificate and its key")
	case t.Cluster != tcp.Plain && t.Certificates.Files().CA == "":
		return "", errors.New(
			"verifying the certificates of other nodes needs a certificate authority: set --tls-ca-cert-file")
	case t.Port == 0:
		return port, nil
	case t.Port < 0 || t.Port > 65535 || t.AnnouncePort < 0 || t.AnnouncePort > 65535:
		return "", fmt.Errorf("TLS port %d, announced as %d: want 1 to 65535", t.Port, t.AnnouncePort)
	case strconv.Itoa(t.Port) == port:
		return "",
			fmt.Errorf("port %s cannot serve clients both with and without TLS: set the plain port to 0 or to "+
				"another port", port)
	}
	if port == "0" {
		port = strconv.Itoa(o.TLS.Port)
		orElse(&o.Announce, net.JoinHostPort(host, port))
		if _, announced, err := net.SplitHostPort(o.Announce); err == nil && o.TLS.AnnouncePort == 0 {
			o.TLS.AnnouncePort, _ = strconv.Atoi(announced)
		}
	}
	orElse(&o.TLS.AnnouncePort, o.TLS.Port)
	return port, nil
}

// onlyTLS reports whether clients without TLS have neither a port nor a socket.
func (o *Options) onlyTLS() bool {
	_, port, _ := net.SplitHostPort(o.Listen)
	return o.TLS.Port != 0 && port == "0" && o.Socket == ""
}

// announcedTLS returns the TLS port that is announced to clients; 0: none.
func (o *Options) announcedTLS() uint16 { return uint16(o.TLS.AnnouncePort) }

// listenForClients opens the plain client port, the TLS port, or both.
func (n *Node) listenForClients() (err error) {
	if !n.opts.onlyTLS() {
		if n.clients, err = n.world.listenClients(n.opts.Listen, true); err != nil {
			return fmt.Errorf("client address %s: %w", n.opts.Listen, err)
		}
	}
	if n.opts.TLS.Port == 0 {
		return nil
	}
	host, _, _ := net.SplitHostPort(n.opts.Listen)
	addr := net.JoinHostPort(host, strconv.Itoa(n.opts.TLS.Port))
	ln, err := n.world.listenClients(addr, false)
	if err != nil {
		return fmt.Errorf("TLS client address %s: %w", addr, err)
	}
	n.tlsClients = n.opts.TLS.Certificates.Listen(ln, n.server.FreeClientSlots)
	return nil
}

func (w *World) listenClients(addr string, main bool) (net.Listener, error) {
	if w.ListenClients == nil {
		return w.Listen(addr)
	}
	return w.ListenClients(addr, main)
}
