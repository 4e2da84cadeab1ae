package secure

import (
	"bytes"
	"crypto/tls"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"shoal/test/bubble"
)

func issue(t *testing.T) Files {
	t.Helper()
	files, err := Issue(t.TempDir(), "127.0.0.1", "localhost")
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// A renewal writes the certificate files one after the other, and may write an invalid one.
func TestRenewedCertificatesAreUsedAndBrokenOnesAreNot(t *testing.T) {
	files, renewed := issue(t), issue(t)
	var log bytes.Buffer
	c, err := Open(files, Clients{}, slog.New(slog.NewTextHandler(&log, nil)))
	if err != nil {
		t.Fatal(err)
	}
	serial := func() string {
		c.at = time.Time{} // the files are looked at again
		return c.current().clients.Certificates[0].Leaf.SerialNumber.String()
	}
	replace := func(name, by string) {
		text, err := os.ReadFile(by)
		if err == nil {
			err = os.WriteFile(name+".new", text, 0o600)
		}
		if err == nil {
			err = os.Rename(name+".new", name)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	old := serial()
	replace(files.Cert, renewed.Cert)
	if serial() != old || strings.Count(log.String(), "keeping the old ones") != 1 {
		t.Errorf("with another's key the certificate is used, or nothing is said of it: %s", &log)
	}
	serial()
	if strings.Count(log.String(), "keeping the old ones") != 1 {
		t.Error("it is said more than once")
	}
	replace(files.Key, renewed.Key)
	if serial() == old || !strings.Contains(log.String(), "TLS certificates reloaded") {
		t.Errorf("the renewed certificate is not used: %s", &log)
	}
	if err := os.Remove(files.CA); err != nil {
		t.Fatal(err)
	}
	serial()
	if strings.Count(log.String(), "keeping the old ones") != 2 {
		t.Errorf("a lost file is not told of: %s", &log)
	}
}

func TestAValidCertificateIsNotReplacedByOneThatIsNot(t *testing.T) {
	current := issue(t)
	past := FilesIn(t.TempDir())
	bubble.Test(t, func(t *testing.T) { // its clock begins in the year 2000
		if _, err := Issue(filepath.Dir(past.Cert), "localhost"); err != nil {
			t.Fatal(err)
		}
		if replaces(t, past, current) {
			t.Error("a certificate that is not valid yet is used")
		}
	})
	if replaces(t, current, past) {
		t.Error("an expired certificate is used")
	}
	if !replaces(t, past, current) {
		t.Error("an expired certificate is kept")
	}
}

// replaces reports whether a node that has loaded some files takes the contents of others in their place.
func replaces(t *testing.T, old, next Files) bool {
	t.Helper()
	c, err := Open(old, Clients{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	before := c.current()
	c.files, c.at = next, time.Time{}
	return c.current() != before
}

func TestUnusableCertificatesAreRefusedWithTheReason(t *testing.T) {
	good, other := issue(t), issue(t)
	encrypted := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(encrypted, []byte("-----BEGIN ENCRYPTED PRIVATE KEY-----\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, x := range []struct {
		files Files
		auth  string
		want  string
	}{
		{Files{}, "no", "set --tls-cert-file and --tls-key-file"},
		{Files{Cert: good.Cert, Key: good.Key}, "yes", "set --tls-ca-cert-file"},
		{Files{Cert: good.Cert, Key: other.Key}, "no", "private key does not match"},
		{Files{Cert: good.Cert, Key: encrypted}, "no", "is encrypted"},
		{Files{Cert: good.Cert, Key: good.Key, CA: good.Key}, "yes", "there is no certificate in"},
		{Files{Cert: good.Cert, Key: good.Key, CA: "none"}, "yes", "no such file"},
	} {
		var ask Clients
		err := ask.SetAuth(x.auth)
		if err == nil {
			_, err = Open(x.files, ask, nil)
		}
		if err == nil || !strings.Contains(err.Error(), x.want) {
			t.Errorf("%+v: %v, want %q", x.files, err, x.want)
		}
	}
}

func TestClientAuthSettingIsParsed(t *testing.T) {
	const v12, v13 = tls.VersionTLS12, tls.VersionTLS13
	for _, x := range []struct {
		auth, protocols string
		want            *Clients // nil: refused
	}{
		{"yes", "", &Clients{Auth: tls.RequireAndVerifyClientCert}},
		{"No", "TLSv1.3", &Clients{Auth: tls.NoClientCert, Least: v13, Most: v13}},
		{"optional", "tlsv1.2", &Clients{Auth: tls.VerifyClientCertIfGiven, Least: v12, Most: v12}},
		{"yes", "TLSv1.3 TLSv1.2", &Clients{Auth: tls.RequireAndVerifyClientCert, Least: v12, Most: v13}},
		{"maybe", "", nil}, {"yes", "TLSv1.1 TLSv1.2", nil},
	} {
		var ask Clients
		taken := ask.SetAuth(x.auth) == nil && ask.SetProtocols(x.protocols) == nil
		if taken != (x.want != nil) || taken && ask != *x.want {
			t.Errorf("%q and %q: %+v, taken: %v", x.auth, x.protocols, ask, taken)
		}
	}
}

// A load can fail for a reason that ends without a change of a file's identity, size or time, such as its permissions.
func TestAFailedReloadIsTriedAgain(t *testing.T) {
	files, renewed := issue(t), issue(t)
	c, err := Open(files, Clients{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	old := c.current()
	authority, err := os.ReadFile(renewed.CA)
	if err != nil {
		t.Fatal(err)
	}
	reloadsWith := func(text []byte) bool {
		if err := os.WriteFile(files.CA, text, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(files.CA, time.Time{}, time.Unix(1e9, 0)); err != nil {
			t.Fatal(err)
		}
		c.at = time.Time{}
		return c.current() != old
	}
	if reloadsWith(make([]byte, len(authority))) {
		t.Fatal("an unusable file is used")
	}
	if !reloadsWith(authority) {
		t.Fatal("the file has become usable, and is not loaded")
	}
	old = c.current()
	if reloadsWith(authority) {
		t.Error("unchanged files are loaded again")
	}
}
