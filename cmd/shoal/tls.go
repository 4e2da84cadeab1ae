package main

import (
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"os"

	"github.com/spf13/pflag"

	"shoal/internal/node"
	"shoal/internal/transport/secure"
	"shoal/internal/transport/tcp"
)

// tlsFlags are the TLS directives of redis.conf.
type tlsFlags struct {
	port, announce int
	files          secure.Files
	auth, cluster  string
	protocols      string
}

func (t *tlsFlags) add(f *pflag.FlagSet) {
	f.IntVar(&t.port, "tls-port", 0,
		"`port` for TLS clients, on the addresses of --bind; with --port 0 the only one")
	f.StringVar(&t.files.Cert, "tls-cert-file", "",
		"`file` with this node's certificate (PEM); reloaded when it changes")
	f.StringVar(&t.files.Key, "tls-key-file", "", "`file` with the certificate's key (PEM), without a password")
	f.StringVar(&t.files.CA, "tls-ca-cert-file", "",
		"`file` with the CA certificates (PEM) that verify clients and nodes")
	f.StringVar(&t.auth, "tls-auth-clients", "yes", "client certificate `requirement`: yes, no or optional")
	f.StringVar(&t.protocols, "tls-protocols", "",
		"TLS `versions` that clients may use: TLSv1.2, TLSv1.3 or, by default, both")
	f.StringVar(&t.cluster, "tls-cluster", "no",
		"TLS `mode` between nodes: yes, no or optional (with the nodes that support it)")
	f.IntVar(&t.announce, "cluster-announce-tls-port", 0, "TLS `port` announced to clients (default: --tls-port)")
}

// options reads the certificates, if there are any.
func (t *tlsFlags) options(log *slog.Logger) (o node.TLS, err error) {
	var ask secure.Clients
	if err = ask.SetAuth(t.auth); err != nil {
		return o, fmt.Errorf("--tls-auth-clients %w", err)
	}
	if err = ask.SetProtocols(t.protocols); err != nil {
		return o, fmt.Errorf("--tls-protocols %w", err)
	}
	if o.Cluster, err = tcp.ParseSecurity(t.cluster); err != nil {
		return o, fmt.Errorf("--tls-cluster %w", err)
	}
	o.Port, o.AnnouncePort = t.port, t.announce
	if t.files == (secure.Files{}) && t.port == 0 && o.Cluster == tcp.Plain {
		return o, nil
	}
	o.Certificates, err = secure.Open(t.files, ask, log)
	return o, err
}

// clientTLS holds the TLS flags of commands that connect to a node. They have the same names as in redis-cli.
type clientTLS struct {
	on    bool
	files secure.Files
}

func (c *clientTLS) add(f *pflag.FlagSet) {
	f.BoolVar(&c.on, "tls", false, "connect with TLS")
	f.StringVar(&c.files.CA, "cacert", "",
		"`file` with the CA certificates (PEM) that verify the node (default: the system's)")
	f.StringVar(&c.files.Cert, "cert", "", "`file` with a client certificate (PEM)")
	f.StringVar(&c.files.Key, "key", "", "`file` with the certificate's key (PEM)")
}

// client returns the configuration for client ports, or nil without TLS.
func (c *clientTLS) client() (*tls.Config, error) {
	if !c.on {
		return nil, nil
	}
	return secure.Client(c.files)
}

// member returns the configuration for peer ports, which require a certificate.
func (c *clientTLS) member() (o node.TLS, err error) {
	if !c.on {
		return o, nil
	}
	if c.files.CA == "" || c.files.Cert == "" || c.files.Key == "" {
		return o, errors.New("TLS between nodes needs a certificate: set --cacert, --cert and --key")
	}
	o.Cluster = tcp.Required
	o.Certificates, err = secure.Open(c.files, secure.Clients{}, nil)
	return o, err
}

// devTLS creates certificates in a directory, unless they exist. Clients need not present a certificate.
func devTLS(dir string) (*secure.Certificates, error) {
	files := secure.FilesIn(dir)
	if _, err := os.Stat(files.CA); err != nil {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return nil, err
		}
		if files, err = secure.Issue(dir, "localhost", "127.0.0.1"); err != nil {
			return nil, err
		}
	}
	return secure.Open(files, secure.Clients{Auth: tls.VerifyClientCertIfGiven}, nil)
}
