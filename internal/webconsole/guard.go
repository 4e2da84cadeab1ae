package webconsole

import (
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"shoal/internal/transport/secure"
	"shoal/resp"
)

// guard refuses the requests that another site can make a browser send, and sets the headers of every response.
type guard struct {
	hosts        []string
	certificates *secure.Certificates
	origins      http.CrossOriginProtection
	next         http.Handler
}

func newGuard(hosts []string, certificates *secure.Certificates, next http.Handler) *guard {
	g := &guard{certificates: certificates, next: next}
	for _, h := range hosts {
		if name := hostName(h); name != "" {
			g.hosts = append(g.hosts, name)
		}
	}
	return g
}

func (g *guard) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("Content-Security-Policy", contentPolicy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "same-origin")
	h.Set("Cache-Control", "no-store")
	switch {
	case !g.isOwnHost(r):
		fail(w, refuse(http.StatusForbidden,
			"the host name in the URL is not one of this node's: use its address, or add the name to --console-hosts"))
	case g.origins.Check(r) != nil:
		fail(w, refuse(http.StatusForbidden, "the request comes from a page of another site"))
	case r.TLS == nil && !fromLoopback(r): // even the login form is refused, so that nobody types a password into it
		fail(w, refuse(http.StatusForbidden,
			"other machines need HTTPS: start the node with --tls-cert-file and --tls-key-file, or use an SSH tunnel"))
	default:
		g.next.ServeHTTP(w, r)
	}
}

// isOwnHost reports whether a request names this node. Without the check, a site could point its own name at the node's
// address (DNS rebinding), and its pages would count as the console's.
func (g *guard) isOwnHost(r *http.Request) bool {
	host := hostName(r.Host)
	return isLoopback(host) || host == hostName(peerOf(r).Local.String()) || slices.Contains(g.hosts, host) ||
		g.certificates != nil && g.certificates.Covers(host)
}

// hostName returns the host of host[:port] in a form that can be compared.
func hostName(hostPort string) string {
	if _, err := netip.ParseAddr(hostPort); err != nil { // a bare IPv6 address would lose its last group
		hostPort = (&url.URL{Host: hostPort}).Hostname()
	}
	return strings.TrimSuffix(strings.ToLower(hostPort), ".")
}

func isLoopback(host string) bool {
	ip, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && ip.IsLoopback()
}

func fromLoopback(r *http.Request) bool { return isLoopback(hostName(r.RemoteAddr)) }

// isLocal reports whether the browser runs on this machine. A reverse proxy connects from loopback too, but passes on
// its public name or says whom it serves.
func isLocal(r *http.Request) bool {
	return fromLoopback(r) && isLoopback(hostName(r.Host)) &&
		r.Header.Get("Forwarded") == "" && r.Header.Get("X-Forwarded-For") == ""
}

// peerOf returns the addresses of a request's connection.
func peerOf(r *http.Request) resp.Peer {
	remote, _ := netip.ParseAddrPort(r.RemoteAddr) // the listener is TCP
	return resp.Peer{
		Remote: net.TCPAddrFromAddrPort(remote), Local: r.Context().Value(http.LocalAddrContextKey).(net.Addr),
	}
}
