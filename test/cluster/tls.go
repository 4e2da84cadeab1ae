package cluster

import (
	"context"
	"crypto/tls"
	"net"

	"shoal/internal/transport/secure"
)

// Certificates are those of all machines, and of clients that show one.
func (w *World) Certificates() *secure.Certificates {
	w.T.Helper()
	files, err := secure.Issue(w.T.TempDir(), IPOf("n1"), IPOf("n2"), IPOf("n3"))
	if err != nil {
		w.T.Fatal(err)
	}
	certs, err := secure.Open(files, secure.Clients{Auth: tls.RequireAndVerifyClientCert}, nil)
	if err != nil {
		w.T.Fatal(err)
	}
	return certs
}

// TLSDialer connects from a host of the network over TLS, with a client certificate.
func (w *World) TLSDialer(certs *secure.Certificates) func(context.Context, string, string) (net.Conn, error) {
	w.T.Helper()
	cfg, err := secure.Client(certs.Files())
	if err != nil {
		w.T.Fatal(err)
	}
	dial := w.Dialer(Inside)
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		to := cfg.Clone()
		to.ServerName, _, _ = net.SplitHostPort(addr)
		return tls.Client(conn, to), nil
	}
}
