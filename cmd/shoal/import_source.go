package main

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"os"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/spf13/pflag"

	"shoal/internal/tool/migrate/load"
	"shoal/internal/tool/remote"
	"shoal/internal/transport/secure"
	"shoal/ring"
)

// This file has what shoal import and shoal compare share.

const sourcePasswordVariable = "SHOAL_SOURCE_PASSWORD"

// addSelectionFlags adds the flags that say which data of a source belongs where.
func addSelectionFlags(f *pflag.FlagSet, o *load.Options) {
	f.Var(&o.Databases, "db", "import a database under another number, for example 0=1; may be repeated")
	f.Var(&o.Skip, "skip", "leave out this `class` of data instead of stopping; may be repeated: "+
		load.AllClasses.String())
	f.StringArrayVar(&o.Match, "match", nil, "only the keys that match this glob `pattern`; may be repeated")
	f.BoolVar(&o.AllowEmpty, "allow-empty", false, "accept a source that has no keys")
}

// redisFlags says how to reach a running Redis.
type redisFlags struct {
	passwordFile, serverName string
	tls                      secure.Files
	anyName, insecure        bool

	// lacksCert is set when the source asks for a client certificate and none was given. It is nil without TLS.
	lacksCert *atomic.Bool
}

func (s *redisFlags) add(f *pflag.FlagSet) {
	f.StringVar(&s.passwordFile, "source-password-file", "",
		"`file` with the source's password; or set "+sourcePasswordVariable)
	f.StringVar(&s.tls.CA, "source-cacert", "",
		"`file` with the CA certificates (PEM) that verify a rediss:// source (default: the system's)")
	f.StringVar(&s.tls.Cert, "source-cert", "", "`file` with a client certificate (PEM) for the source")
	f.StringVar(&s.tls.Key, "source-key", "", "`file` with that certificate's key (PEM)")
	f.StringVar(&s.serverName, "source-sni", "", "`name` that is sent to every server of the source, and that its "+
		"certificate must have (default: the server's host)")
	f.BoolVar(&s.anyName, "source-any-name", false, "accept any certificate that --source-cacert has signed, whatever "+
		"it names, as redis-cli does")
	f.BoolVar(&s.insecure, "source-insecure", false, "do not verify the source's certificate")
}

// parse reads redis://[[user][:password]@]host[:port][/database], and restricts o to that database. Its errors do not
// repeat the URL, which may hold a password.
func (s *redisFlags) parse(text string, o *load.Options) (source remote.Options, err error) {
	u, err := url.Parse(text)
	switch {
	case err != nil, u.Scheme != "redis" && u.Scheme != "rediss", u.Hostname() == "", strings.ContainsAny(text, "?#"):
		return source, errors.New("the source must have the form redis://user:password@host:port, or rediss:// for " +
			"TLS; percent-encode special characters in the password, or use --source-password-file")
	case u.Scheme == "redis" && *s != redisFlags{passwordFile: s.passwordFile}:
		return source, errors.New("the flags for the source's certificates need a rediss:// source")
	}
	if err := selectDatabase(strings.TrimPrefix(u.Path, "/"), o); err != nil {
		return source, err
	}
	source.Addr, source.User = u.Host, u.User.Username()
	if u.Port() == "" {
		source.Addr = net.JoinHostPort(u.Hostname(), "6379")
	}
	if source.Password, _ = u.User.Password(); source.Password == "" {
		source.Password, err = passwordFile(s.passwordFile, slog.New(slog.DiscardHandler))
	}
	if source.Password == "" {
		source.Password = os.Getenv(sourcePasswordVariable)
	}
	switch {
	case err == nil && source.User != "" && source.Password == "":
		err = errors.New("the source has a user but no password: a password alone is written redis://:password@host")
	case err == nil && u.Scheme == "rediss":
		source.TLS, err = s.tlsConfig()
	}
	return source, err
}

// selectDatabase leaves out all databases but the one that a URL ends in, if it does.
func selectDatabase(number string, o *load.Options) error {
	if number == "" {
		return nil
	}
	db, err := strconv.Atoi(number)
	if err != nil || db < 0 {
		return errors.New("the source's URL may end only in the number of a database, as in redis://host:6379/2")
	}
	if o.Databases.Target(db) >= ring.Databases {
		return fmt.Errorf("database %d has no target: map it with --db %[1]d=N", db)
	}
	o.OnlyDatabase(db)
	return nil
}

func (s *redisFlags) tlsConfig() (*tls.Config, error) {
	if s.anyName && s.tls.CA == "" { // anybody can get a certificate for some name from a public CA
		return nil, errors.New("--source-any-name needs --source-cacert")
	}
	config, err := secure.Client(s.tls)
	if err != nil {
		return nil, err
	}
	config.ServerName, config.InsecureSkipVerify = s.serverName, s.anyName || s.insecure
	s.lacksCert = new(atomic.Bool)
	if len(config.Certificates) == 0 {
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			s.lacksCert.Store(true)
			return new(tls.Certificate), nil
		}
	}
	if s.anyName && !s.insecure {
		config.VerifyConnection = func(c tls.ConnectionState) error { return verifyChain(c, config.RootCAs) }
	}
	return config, nil
}

// verifyChain verifies a server's certificate, apart from its names.
func verifyChain(c tls.ConnectionState, roots *x509.CertPool) error {
	options := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool()}
	for _, intermediate := range c.PeerCertificates[1:] {
		options.Intermediates.AddCert(intermediate)
	}
	_, err := c.PeerCertificates[0].Verify(options)
	return err
}

// withCertificateHint adds the remedy to an error about a missing certificate, or about the names in one.
// A server that misses a certificate sends an alert and closes the connection, and the client may notice either first.
func (s *redisFlags) withCertificateHint(err error) error {
	if errors.As(err, new(x509.HostnameError)) {
		return fmt.Errorf("%w\nIf that is the source's certificate, give one of its alternative names with "+
			"--source-sni, or add --source-any-name", err)
	}
	if s.lacksCert != nil && s.lacksCert.Load() && errors.As(err, new(*net.OpError)) {
		return fmt.Errorf("%w\nThe source asked for a client certificate. If it requires one, add --source-cert and "+
			"--source-key", err)
	}
	return err
}
