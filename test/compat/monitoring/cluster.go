package main

import (
	"context"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"shoal/test/launch"
)

const root = "../../.." // of the repository

// cluster is three processes.
type cluster struct {
	nodes  []*launch.Process
	killed []*launch.Process // on purpose
}

// start builds shoal, if it must, and starts the nodes. It returns when all of them may answer reads, and
// database 1 is strong.
func start(ctx context.Context, g *launch.Group) (_ *cluster, err error) {
	program := os.Getenv("SHOAL")
	if program == "" {
		if program, err = launch.Build(ctx, g.Dir); err != nil {
			return nil, err
		}
	}
	cert, key, err := certificate(g.Dir)
	if err != nil {
		return nil, err
	}
	tlsPort, err := g.Ports(3)
	if err != nil {
		return nil, err
	}
	for i := range 3 {
		_, err := g.Node(program, "--tls-port", fmt.Sprint(tlsPort+i), "--tls-cert-file", cert, "--tls-key-file", key,
			"--tls-auth-clients", "no")
		if err != nil {
			return nil, err
		}
	}
	c := &cluster{nodes: g.Processes}
	if err := launch.Bootstrap(ctx, c.nodes); err != nil {
		return nil, err
	}
	return c, c.makeStrong(ctx)
}

// makeStrong makes database 1 strong, and waits until its three replicas are in sync.
func (c *cluster) makeStrong(ctx context.Context) error {
	if _, err := c.nodes[0].Ask(ctx, "STRONG", "ON", "1"); err != nil {
		return fmt.Errorf("STRONG ON: %w", err)
	}
	return launch.Poll(ctx, func() error {
		switched, inSync := 0, false
		for _, n := range c.nodes {
			info, _ := n.Ask(ctx, "INFO", "strong")
			switched += strings.Count(info.Text, "mode=strong,")
			inSync = inSync || strings.Contains(info.Text, "voters_in_sync=3")
		}
		if switched != len(c.nodes) || !inSync {
			return errors.New("database 1 has not become strong")
		}
		return nil
	})
}

// certificate makes one for the nodes, which lasts three months.
func certificate(dir string) (cert, key string, err error) {
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		return "", "", err
	}
	now := time.Now()
	about := &x509.Certificate{
		SerialNumber: big.NewInt(1), NotBefore: now.Add(-time.Hour), NotAfter: now.AddDate(0, 3, 0),
		DNSNames: []string{"localhost"},
	}
	signed, err := x509.CreateCertificate(nil, about, about, public, private)
	if err != nil {
		return "", "", err
	}
	secret, err := x509.MarshalPKCS8PrivateKey(private)
	cert, key = filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem")
	return cert, key, errors.Join(err,
		os.WriteFile(cert, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed}), 0o600),
		os.WriteFile(key, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: secret}), 0o600))
}

// metrics asks the node's own /metrics.
func metrics(n *launch.Process) ([]*dto.MetricFamily, error) {
	answer, err := http.Get("http://" + n.HTTP + "/metrics")
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	p := expfmt.NewTextParser(model.LegacyValidation)
	byName, err := p.TextToMetricFamilies(answer.Body)
	var all []*dto.MetricFamily
	for _, f := range byName {
		all = append(all, f)
	}
	return all, err
}
