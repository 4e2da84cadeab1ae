package secure

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// Files names the PEM files with a node's certificate and key, and the CAs that it trusts.
type Files struct {
	Cert, Key string
	CA        string // the certificate authorities that must have signed other certificates; "": none
}

// checkEvery is the minimum interval between checks for changed files, which happen during handshakes.
const checkEvery = time.Second

// Certificates holds the contents of the files, and reloads them when they change. If the new files are invalid, it
// logs an error, keeps the old contents, and tries again at each check.
type Certificates struct {
	files Files
	ask   Clients
	log   *slog.Logger
	gate  chan struct{} // semaphore for the handshakes that are computing: see rawConn

	forClients *tls.Config // fetches the current configuration for each handshake

	now  atomic.Pointer[loaded]
	lock sync.Mutex    // guards what follows
	at   time.Time     // when the files were last checked
	seen []os.FileInfo // of the files when they were last read
	// failure is the error of the last load, or "". Its cause can end without a change that seen would show.
	failure string
}

// loaded is the content of the files, ready for use.
type loaded struct {
	clients, members *tls.Config
}

// checkReplaces refuses to replace a certificate that is valid now with one that is not.
func (l *loaded) checkReplaces(old *loaded, now time.Time) error {
	if l.validAt(now) || !old.validAt(now) {
		return nil
	}
	return fmt.Errorf("the new certificate is valid only from %s until %s",
		l.leaf().NotBefore.Format(time.RFC3339), l.leaf().NotAfter.Format(time.RFC3339))
}

func (l *loaded) validAt(now time.Time) bool {
	return !now.Before(l.leaf().NotBefore) && !now.After(l.leaf().NotAfter)
}

func (l *loaded) leaf() *x509.Certificate { return l.clients.Certificates[0].Leaf }

// Open loads the files.
func Open(files Files, ask Clients, log *slog.Logger) (*Certificates, error) {
	if files.Cert == "" || files.Key == "" {
		return nil, errors.New("TLS needs a certificate and its key: set --tls-cert-file and --tls-key-file")
	}
	if files.CA == "" && ask.Auth != tls.NoClientCert {
		return nil, errors.New("verifying client certificates requires a CA certificate: set " +
			"--tls-ca-cert-file, or --tls-auth-clients no")
	}
	c := &Certificates{files: files, ask: ask, log: log, gate: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2))}
	if log == nil {
		c.log = slog.New(slog.DiscardHandler)
	}
	c.forClients = &tls.Config{
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return c.current().clients, nil },
	}
	c.seen, c.at = c.stat(), time.Now()
	l, err := c.load()
	if err != nil {
		return nil, err
	}
	c.now.Store(l)
	return c, nil
}

// Files returns the files that were opened.
func (c *Certificates) Files() Files { return c.files }

// Clients returns the requirements for clients.
func (c *Certificates) Clients() Clients { return c.ask }

// Until returns when the node's certificate expires. It checks for changed files as a handshake does.
func (c *Certificates) Until() time.Time { return c.current().leaf().NotAfter }

// ForClients returns the server's configuration for client connections. It follows changes of the files.
func (c *Certificates) ForClients() *tls.Config { return c.forClients }

// Covers reports whether the node's certificate is valid for a host.
func (c *Certificates) Covers(host string) bool {
	return c.current().leaf().VerifyHostname(host) == nil
}

// current returns the current contents, reloading the files if they have changed.
func (c *Certificates) current() *loaded {
	c.lock.Lock()
	defer c.lock.Unlock()
	if time.Since(c.at) < checkEvery {
		return c.now.Load()
	}
	c.at = time.Now()
	seen := c.stat()
	changed := !same(seen, c.seen)
	if !changed && c.failure == "" {
		return c.now.Load()
	}
	c.seen = seen
	l, err := c.load()
	if err == nil {
		err = l.checkReplaces(c.now.Load(), c.at)
	}
	if err != nil {
		if changed || err.Error() != c.failure {
			c.log.Error("cannot load the changed TLS certificates; keeping the old ones", "err", err)
		}
		c.failure = err.Error()
		return c.now.Load()
	}
	c.failure = ""
	c.now.Store(l)
	c.log.Info("TLS certificates reloaded", "cert", c.files.Cert, "valid_until", l.leaf().NotAfter)
	return l
}

// stat returns the files' metadata, with nil for a file that is inaccessible.
func (c *Certificates) stat() []os.FileInfo {
	var seen []os.FileInfo
	for _, name := range []string{c.files.Cert, c.files.Key, c.files.CA} {
		info, _ := os.Stat(name)
		seen = append(seen, info)
	}
	return seen
}

func same(a, b []os.FileInfo) bool {
	for i, x := range a {
		y := b[i]
		if (x == nil) != (y == nil) {
			return false
		}
		if x != nil && (!os.SameFile(x, y) || !x.ModTime().Equal(y.ModTime()) || x.Size() != y.Size()) {
			return false
		}
	}
	return true
}

func (c *Certificates) load() (*loaded, error) {
	pair, err := readPair(c.files.Cert, c.files.Key)
	if err != nil {
		return nil, err
	}
	var roots *x509.CertPool
	if c.files.CA != "" {
		if roots, err = readRoots(c.files.CA); err != nil {
			return nil, err
		}
	}
	base := tls.Config{
		Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS12, DynamicRecordSizingDisabled: true,
	}
	l := &loaded{clients: base.Clone(), members: base.Clone()}
	l.clients.ClientAuth, l.clients.ClientCAs = c.ask.Auth, roots
	l.clients.MinVersion, l.clients.MaxVersion = max(c.ask.Least, tls.VersionTLS12), c.ask.Most
	m := l.members // used for dialing and accepting
	m.MinVersion, m.SessionTicketsDisabled = tls.VersionTLS13, true
	m.ClientAuth, m.InsecureSkipVerify = tls.RequireAnyClientCert, true // verifyMember replaces both checks
	m.VerifyConnection = func(s tls.ConnectionState) error { return verifyMember(roots, s) }
	return l, nil
}

// verifyMember verifies a member's certificate chain, but not its names or key usage. Members' names and addresses
// change, and membership is proven by the cluster secret, bound to this connection (see Binding).
func verifyMember(roots *x509.CertPool, s tls.ConnectionState) error {
	others := x509.NewCertPool()
	for _, x := range s.PeerCertificates[1:] {
		others.AddCert(x)
	}
	_, err := s.PeerCertificates[0].Verify(x509.VerifyOptions{
		Roots: roots, Intermediates: others, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny},
	})
	return err
}

func readPair(cert, key string) (tls.Certificate, error) {
	certText, err := os.ReadFile(cert)
	if err != nil {
		return tls.Certificate{}, err
	}
	keyText, err := os.ReadFile(key)
	if err != nil {
		return tls.Certificate{}, err
	}
	if strings.Contains(string(keyText), "ENCRYPTED") {
		return tls.Certificate{}, fmt.Errorf("the key in %s is encrypted, which is not supported: write it without a "+
			"password (openssl pkey -in KEY -out NEW), readable only by this user", key)
	}
	pair, err := tls.X509KeyPair(certText, keyText)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("certificate %s with key %s: %w", cert, key, err)
	}
	return pair, nil
}

func readRoots(name string) (*x509.CertPool, error) {
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("there is no certificate in %s", name)
	}
	return roots, nil
}

// Client returns the TLS configuration for a client of a node. It trusts the CAs in files.CA, or the system's if that
// is "", and presents the certificate if there is one.
func Client(files Files) (*tls.Config, error) {
	cfg := &tls.Config{MinVersion: tls.VersionTLS12}
	if files.CA != "" {
		roots, err := readRoots(files.CA)
		if err != nil {
			return nil, err
		}
		cfg.RootCAs = roots
	}
	if files.Cert != "" || files.Key != "" {
		pair, err := readPair(files.Cert, files.Key)
		if err != nil {
			return nil, err
		}
		cfg.Certificates = []tls.Certificate{pair}
	}
	return cfg, nil
}
