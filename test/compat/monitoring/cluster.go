package main

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/gomodule/redigo/redis"
	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
)

const root = "../../.." // of the repository

// cluster is three processes.
type cluster struct {
	dir   string
	nodes []*node
}

type node struct {
	name, client, http string
	process            *exec.Cmd
}

// start builds shoal, if it must, and starts the nodes. It returns when all of them may answer reads, and
// database 1 is strong.
func start(dir string, port int) (*cluster, error) {
	binary := os.Getenv("SHOAL")
	if binary == "" {
		binary = filepath.Join(dir, "shoal")
		build := exec.Command("go", "build", "-o", binary, "./cmd/shoal")
		build.Dir, build.Stderr = root, os.Stderr
		if err := build.Run(); err != nil {
			return nil, fmt.Errorf("go build ./cmd/shoal: %w", err)
		}
	}
	c, peers := &cluster{dir: dir}, []string{}
	for i := range 3 {
		peers = append(peers, fmt.Sprint("127.0.0.1:", port+i+10000))
		c.nodes = append(c.nodes, &node{
			name: fmt.Sprint("n", i+1), client: fmt.Sprint("127.0.0.1:", port+i),
			http: fmt.Sprint("127.0.0.1:", port+3+i),
		})
	}
	cert, key, err := certificate(dir)
	if err != nil {
		return c, err
	}
	for i, n := range c.nodes {
		log, err := os.Create(filepath.Join(dir, n.name+".log"))
		if err != nil {
			return c, err
		}
		n.process = exec.Command(binary, "serve", "--name", n.name, "--listen", n.client, "--http", n.http,
			"--dir", filepath.Join(dir, n.name),
			"--join", strings.Join(peers, ","), "--expect", "3",
			"--tls-port", fmt.Sprint(port+6+i), "--tls-cert-file", cert, "--tls-key-file", key,
			"--tls-auth-clients", "no")
		n.process.Stderr = log
		if err := n.process.Start(); err != nil {
			return c, err
		}
	}
	for _, n := range c.nodes {
		if err := n.await(time.Minute); err != nil {
			return c, fmt.Errorf("%s: %w", n.name, err)
		}
	}
	return c, c.makeStrong()
}

// makeStrong makes database 1 strong, and waits until its three replicas are in sync.
func (c *cluster) makeStrong() error {
	if _, err := c.nodes[0].do("STRONG", "ON", 1); err != nil {
		return fmt.Errorf("STRONG ON: %w", err)
	}
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		switched, inSync := 0, false
		for _, n := range c.nodes {
			info, _ := n.do("INFO", "strong")
			switched += strings.Count(info, "mode=strong,")
			inSync = inSync || strings.Contains(info, "voters_in_sync=3")
		}
		if switched == len(c.nodes) && inSync {
			return nil
		}
	}
	return errors.New("database 1 has not become strong in time")
}

// do runs a command on a connection of its own.
func (n *node) do(command string, args ...any) (string, error) {
	c, err := redis.Dial("tcp", n.client)
	if err != nil {
		return "", err
	}
	defer c.Close()
	return redis.String(c.Do(command, args...))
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

// await waits until the node sees all others and its replicas are whole.
func (n *node) await(atMost time.Duration) error {
	info := ""
	for end := time.Now().Add(atMost); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		info, _ = n.do("INFO", "ring")
		if strings.Contains(info, "ring_live:3\r\n") && strings.Contains(info, "ring_replicas_whole:256\r\n") {
			return nil
		}
	}
	return errors.New("not ready in time: " + info)
}

func (n *node) kill() {
	if n.process != nil && n.process.Process != nil && n.process.ProcessState == nil {
		_ = n.process.Process.Kill()
		_ = n.process.Wait()
	}
}

func (c *cluster) stop() {
	for _, n := range c.nodes {
		n.kill()
	}
}

// metrics asks the node's own /metrics.
func (n *node) metrics() ([]*dto.MetricFamily, error) {
	answer, err := http.Get("http://" + n.http + "/metrics")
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
