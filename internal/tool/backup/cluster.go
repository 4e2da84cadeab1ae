package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/snapshot"
	"shoal/internal/tool/remote"
)

const (
	firstPause = 20 * time.Millisecond
	maxPause   = time.Second
	// minAttempts gives a step its retries even if one attempt takes longer than the patience.
	minAttempts = 3
	// probeTimeout is how long a node has to show that it can take the place of one that failed.
	probeTimeout = 2 * time.Second
)

// Cluster is a connection to a cluster. It uses one node at a time, and moves to another if that one fails. It is safe
// for concurrent use.
type Cluster struct {
	snapshot.Cluster
	Importing []int // the databases that were in import mode when it was contacted
	// OnRetry, if set before the first step, is told why a step is retried for the first time.
	OnRetry func(cause error)

	retried sync.Once

	patience time.Duration
	addrs    []string // of all nodes, beginning with the one that the user named

	mu      sync.Mutex
	node    remote.Options
	clients map[clientKey]*redis.Client
	// firstUnowned is when a partial backup first found no owner for a partition.
	firstUnowned time.Time
	silent       map[string]bool // the addresses that have failed their last probe
}

type clientKey struct {
	addr string
	db   int
}

// Connect reaches a cluster through one of its nodes. Later steps are retried for as long as patience.
func Connect(ctx context.Context, node remote.Options, patience time.Duration) (*Cluster, error) {
	info, err := remote.Snapshots{Options: node}.Info(ctx)
	if err != nil {
		return nil, err
	}
	c := &Cluster{Cluster: info.Cluster, patience: patience, addrs: []string{node.Addr}, node: node}
	c.Importing = info.Importing
	c.silent = map[string]bool{}
	c.clients = map[clientKey]*redis.Client{}
	for _, addr := range info.Addresses {
		if !slices.Contains(c.addrs, addr) {
			c.addrs = append(c.addrs, addr)
		}
	}
	return c, nil
}

func (c *Cluster) isStrong(db int) bool { return slices.Contains(c.Strong, db) }

// Close ends all connections.
func (c *Cluster) Close() {
	for _, client := range c.clients {
		_ = client.Close() // nothing is pending
	}
}

func (c *Cluster) client(node remote.Options, db int) *redis.Client {
	c.mu.Lock()
	defer c.mu.Unlock()
	key := clientKey{node.Addr, db}
	if c.clients[key] == nil {
		options := node.Redis(db)
		options.PoolSize, options.DialerRetries = MaxConnections, 1
		c.clients[key] = remote.NewClient(options)
	}
	return c.clients[key]
}

func (c *Cluster) current() remote.Options {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.node
}

// confirm fails unless a node answers for this cluster. One that has lost its data directory may have founded another.
func (c *Cluster) confirm(ctx context.Context, node remote.Options) error {
	info, err := remote.Snapshots{Options: node}.Info(ctx)
	if err == nil && info.ID != c.ID {
		return fmt.Errorf("%s now belongs to another cluster", node.Addr)
	}
	return err
}

// leave moves from a node that has failed to the next one that answers for the same cluster, if there is one.
func (c *Cluster) leave(ctx context.Context, failed remote.Options, cause error) {
	next, from := failed, slices.Index(c.addrs, failed.Addr)
	for i := 1; i < len(c.addrs) && c.current() == failed; i++ {
		next.Addr = c.addrs[(from+i)%len(c.addrs)]
		if TooFewOwners(cause) && c.hasGivenUpOn(next.Addr) {
			continue
		}
		probe, cancel := context.WithTimeout(ctx, probeTimeout)
		err := c.confirm(probe, next)
		cancel()
		c.mu.Lock()
		c.silent[next.Addr] = err != nil
		if err == nil && c.node == failed {
			c.node = next
		}
		c.mu.Unlock()
	}
}

// retry calls try until it succeeds, fails for a lasting cause, or has failed for longer than the patience.
func (c *Cluster) retry(ctx context.Context, try func(node remote.Options) error) error {
	var firstFailure time.Time
	for attempt, pause := 1, firstPause; ; attempt, pause = attempt+1, min(2*pause, maxPause) {
		node := c.current()
		err := try(node)
		if attempt == 1 {
			firstFailure = time.Now()
		}
		switch {
		case err == nil:
			return nil
		case ctx.Err() != nil:
			return ctx.Err()
		case !isTransient(err):
			return err
		case attempt >= minAttempts && time.Since(firstFailure) >= c.patience:
			return fmt.Errorf("%w (tried %d times in %s)", err, attempt, time.Since(firstFailure).Round(time.Second))
		}
		if c.OnRetry != nil {
			c.retried.Do(func() { c.OnRetry(err) })
		}
		c.leave(ctx, node, err)
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pause):
		}
	}
}

// do runs a command that may safely be repeated.
func (c *Cluster) do(ctx context.Context, args ...any) error {
	return c.retry(ctx, func(node remote.Options) error { return c.client(node, 0).Do(ctx, args...).Err() })
}

func isReply(err error) bool {
	var reply redis.Error
	return errors.As(err, &reply)
}

// hasCode reports whether an error is a node's reply that begins with one of some words.
func hasCode(err error, codes ...string) bool {
	var reply redis.Error
	if !errors.As(err, &reply) {
		return false
	}
	code, _, _ := strings.Cut(reply.Error(), " ")
	return slices.Contains(codes, code)
}

// lacksClientMemory reports whether a node has refused a request because it holds too many others at the moment.
func lacksClientMemory(err error) bool {
	var reply redis.Error
	return errors.As(err, &reply) && strings.Contains(reply.Error(), "maxmemory-clients")
}

// isTransient reports whether a later attempt can succeed.
func isTransient(err error) bool {
	if isReply(err) {
		return lacksClientMemory(err) ||
			hasCode(err, "NOREPLICAS", "CLUSTERDOWN", "TRYAGAIN", "LOADING", "BUSY", "UNCERTAIN", "TIMEOUT")
	}
	return !errors.As(err, new(stopError))
}
