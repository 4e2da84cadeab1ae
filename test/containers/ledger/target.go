package main

import (
	"flag"
	"os"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/transport/secure"
)

// timeout exceeds a node's deadline for an operation.
const timeout = 3 * time.Second

// target says how to reach a cluster.
type target struct {
	at, master                         string
	passwordFile, sentinelPasswordFile string
	tls                                secure.Files
	serverName                         string
}

func (t *target) addFlags(f *flag.FlagSet) {
	f.StringVar(&t.at, "at", "", "`host:port` of the cluster, or those of its Sentinels separated by commas")
	f.StringVar(&t.master, "master", "", "`name` of the master to ask the Sentinels for")
	f.StringVar(&t.passwordFile, "password-file", "", "`file` with the password, read for each new client")
	f.StringVar(&t.sentinelPasswordFile, "sentinel-password-file", "", "`file` with the Sentinels' password")
	f.StringVar(&t.tls.CA, "cacert", "", "`file` with the CA certificate; switches TLS on")
	f.StringVar(&t.tls.Cert, "cert", "", "`file` with a client certificate")
	f.StringVar(&t.tls.Key, "key", "", "`file` with its key")
	f.StringVar(&t.serverName, "sni", "", "`name` to verify instead of the host")
}

// client returns a client that repeats no command, so that the journal shows every failure.
func (t *target) client() (redis.UniversalClient, error) {
	o := &redis.UniversalOptions{
		Addrs: strings.Split(t.at, ","), MasterName: t.master, MaxRetries: -1, DialerRetries: 1,
		DialTimeout: timeout, ReadTimeout: timeout, WriteTimeout: timeout,
	}
	var err error
	o.Password, err = readPassword(t.passwordFile)
	if err != nil {
		return nil, err
	}
	o.SentinelPassword, err = readPassword(t.sentinelPasswordFile)
	if err != nil {
		return nil, err
	}
	if t.tls.CA != "" {
		o.TLSConfig, err = secure.Client(t.tls)
		if err != nil {
			return nil, err
		}
		o.TLSConfig.ServerName = t.serverName
	}
	return redis.NewUniversalClient(o), nil
}

func readPassword(path string) (string, error) {
	if path == "" {
		return "", nil
	}
	text, err := os.ReadFile(path)
	return strings.TrimSpace(string(text)), err
}
