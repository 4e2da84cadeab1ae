package secure

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// server echoes on each connection that completes a handshake. It takes a limit of connections, and ends with the test.
func server(t *testing.T, files Files, auth string, room int) (addr string) {
	t.Helper()
	var ask Clients
	if err := ask.SetAuth(auth); err != nil {
		t.Fatal(err)
	}
	c, err := Open(files, ask, nil)
	if err != nil {
		t.Fatal(err)
	}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l := c.Listen(ln, func() int { return room })
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			_, _ = io.Copy(conn, conn)
			_ = conn.Close()
		}
	}()
	t.Cleanup(func() {
		l.Close()
		<-done
	})
	return ln.Addr().String()
}

func connect(t *testing.T, addr string) net.Conn {
	t.Helper()
	conn, err := net.Dial("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(20 * time.Second))
	return conn
}

// talk sends a word under TLS and reads it back.
func talk(t *testing.T, addr string, cfg *tls.Config) error {
	t.Helper()
	conn := tls.Client(connect(t, addr), cfg)
	defer conn.Close()
	if _, err := conn.Write([]byte("ping")); err != nil {
		return err
	}
	_, err := io.ReadFull(conn, make([]byte, 4))
	return err
}

func client(t *testing.T, files Files, showing bool) *tls.Config {
	t.Helper()
	if !showing {
		files = Files{CA: files.CA}
	}
	cfg, err := Client(files)
	if err != nil {
		t.Fatal(err)
	}
	cfg.ServerName = "localhost"
	return cfg
}

func TestClientsMustPresentRequiredCertificates(t *testing.T) {
	ours, others := issue(t), issue(t)
	known, stranger, nobody := client(t, ours, true), client(t, ours, false), client(t, ours, false)
	stranger.Certificates = client(t, others, true).Certificates
	for _, x := range []struct {
		auth                    string
		known, stranger, nobody bool
	}{
		{"yes", true, false, false}, {"optional", true, false, true}, {"no", true, true, true},
	} {
		addr := server(t, ours, x.auth, 100)
		for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
			for who, c := range map[string]struct {
				cfg *tls.Config
				in  bool
			}{"known": {known, x.known}, "stranger": {stranger, x.stranger}, "nobody": {nobody, x.nobody}} {
				cfg := c.cfg.Clone()
				cfg.MinVersion, cfg.MaxVersion = version, version
				// A client does not even present a certificate of an unknown authority, unless the test forces it to.
				if certs := cfg.Certificates; len(certs) > 0 {
					cfg.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
						return &certs[0], nil
					}
				}
				if err := talk(t, addr, cfg); (err == nil) != c.in {
					t.Errorf("tls-auth-clients %s, TLS %x, %s: %v", x.auth, version, who, err)
				}
			}
		}
		old := nobody.Clone()
		old.MinVersion, old.MaxVersion = tls.VersionTLS10, tls.VersionTLS11
		if talk(t, addr, old) == nil {
			t.Error("TLS 1.1 is spoken")
		}
	}
}

// Connections that send nothing, or half a ClientHello, are closed when there are too many, oldest first. They do not
// keep other clients out.
func TestHalfOpenConnectionsDoNotBlockClients(t *testing.T) {
	files := issue(t)
	addr := server(t, files, "yes", 3)
	first := connect(t, addr)
	for range 50 {
		conn := connect(t, addr)
		if _, err := conn.Write([]byte{22, 3, 1, 2, 0, 1, 0}); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := first.Read(make([]byte, 1)); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("the oldest is still there: %v", err)
	}
	if err := talk(t, addr, client(t, files, true)); err != nil {
		t.Errorf("who shakes hands is kept out: %v", err)
	}
}

func TestAPlainClientIsToldToUseTLS(t *testing.T) {
	conn := connect(t, server(t, issue(t), "yes", 3))
	if _, err := io.WriteString(conn, "*1\r\n$4\r\nPING\r\n"); err != nil {
		t.Fatal(err)
	}
	_ = conn.(*net.TCPConn).CloseWrite()
	if text, err := io.ReadAll(conn); err != nil || !strings.HasPrefix(string(text), "-ERR this port speaks TLS") {
		t.Errorf("told %q, %v", text, err)
	}
}
