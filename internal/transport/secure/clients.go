package secure

import (
	"crypto/tls"
	"fmt"
	"strings"
)

// Clients holds the TLS requirements for clients. The zero value requires no certificate, and TLS 1.2 or 1.3.
type Clients struct {
	Auth        tls.ClientAuthType
	Least, Most uint16 // crypto/tls version numbers; 0: no limit
}

var auths = map[string]tls.ClientAuthType{
	"yes": tls.RequireAndVerifyClientCert, "optional": tls.VerifyClientCertIfGiven, "no": tls.NoClientCert,
}

// SetAuth parses tls-auth-clients, which says whether clients must present a certificate.
func (c *Clients) SetAuth(s string) error {
	auth, ok := auths[strings.ToLower(s)]
	if !ok {
		return fmt.Errorf("%q: want yes, no or optional", s)
	}
	c.Auth = auth
	return nil
}

// SetProtocols parses tls-protocols, a space-separated list of the allowed versions. "" allows all.
func (c *Clients) SetProtocols(s string) error {
	c.Least, c.Most = 0, 0
	for _, word := range strings.Fields(s) {
		version := map[string]uint16{"tlsv1.2": tls.VersionTLS12, "tlsv1.3": tls.VersionTLS13}[strings.ToLower(word)]
		if version == 0 {
			return fmt.Errorf("%q: want TLSv1.2, TLSv1.3 or both: older ones are not safe", s)
		}
		if c.Least == 0 || version < c.Least {
			c.Least = version
		}
		c.Most = max(c.Most, version)
	}
	return nil
}
