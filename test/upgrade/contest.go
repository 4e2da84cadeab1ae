package main

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
)

// game is a key that clients compete for, and the rules that its replies must obey. It is safe for concurrent use.
type game interface {
	key() string
	prepare(c *redis.Client) error
	// play makes one attempt through a node, and reports whether it won. An error is a violation of the rules.
	play(nodes []*redis.Client, through int) (won bool, err error)
	// judge checks the final state and the whole history, when no client plays any more.
	judge(c *redis.Client) error
	summary() string
}

func newGames(pass int) []game {
	return []game{
		&watchedCounter{name: fmt.Sprint("watched:string:", pass)},
		&watchedCounter{name: fmt.Sprint("watched:hash:", pass), inHash: true},
		&renewedLock{name: fmt.Sprint("lock:", pass)},
	}
}

// contest is a game in one database, with one player at each node.
type contest struct {
	game
	name      string
	nodes     cluster
	clients   []*redis.Client
	wins      []atomic.Int64 // by node
	violation atomic.Pointer[error]
}

func newContest(c cluster, db int, g game) (*contest, error) {
	x := &contest{game: g, name: fmt.Sprintf("%s in database %d", g.key(), db), nodes: c}
	x.wins = make([]atomic.Int64, len(c))
	for _, p := range c {
		o := clientOptions(p.Addr)
		o.DB = db
		x.clients = append(x.clients, redis.NewClient(o))
	}
	return x, g.prepare(x.clients[0])
}

// longestAttempt bounds the time of an attempt from which a pause is derived.
const longestAttempt = 500 * time.Millisecond

// compete plays through one node until the load is stopped, or a rule is violated. The pause grows with the time that
// an attempt takes: on a slow machine, the leader's client would otherwise write during every attempt of the others.
func (x *contest) compete(node int, stopped *atomic.Bool) {
	for !stopped.Load() {
		began := time.Now()
		won, err := x.play(x.clients, node)
		if err != nil {
			x.violation.CompareAndSwap(nil, &err)
			return
		}
		if won {
			x.wins[node].Add(1)
		}
		time.Sleep(loadPause + rand.N(4*min(max(loadPause, time.Since(began)), longestAttempt)))
	}
}

func (x *contest) firstViolation() error {
	if err := x.violation.Load(); err != nil {
		return *err
	}
	return nil
}

// awaitProgress waits until the player at each running node has won twice more, so that one win began after the call.
// Otherwise a node that only ever refuses its clients would pass.
func (x *contest) awaitProgress() error {
	goals := make([]int64, len(x.nodes))
	for i := range goals {
		goals[i] = x.wins[i].Load() + 2
	}
	err := eventually("a client of every node wins", func() error {
		for i, p := range x.nodes {
			if p.up && x.wins[i].Load() < goals[i] && x.firstViolation() == nil {
				return fmt.Errorf("that of %s does not (%s)", p.Name, x.summary())
			}
		}
		return nil
	})
	return errors.Join(err, x.firstViolation())
}

// verify judges a contest that has ended, through every node, and closes its connections.
func (x *contest) verify() error {
	err := x.firstViolation()
	for _, c := range x.clients {
		if err == nil {
			err = x.judge(c)
		}
		_ = c.Close()
	}
	return err
}

// outcome is what an error says about a write.
type outcome uint8

const (
	refused    outcome = iota // it was not applied
	uncertain                 // it may have been
	unexpected                // no restart explains the error
)

func outcomeOf(err error) outcome {
	var network *net.OpError
	if errors.As(err, &network) && network.Op == "dial" {
		return refused
	}
	var reply redis.Error
	if !errors.As(err, &reply) {
		return uncertain
	}
	switch prefix, _, _ := strings.Cut(reply.Error(), " "); {
	case slices.Contains([]string{"NOREPLICAS", "CLUSTERDOWN", "TRYAGAIN", "LOADING"}, prefix):
		return refused
	case prefix == "UNCERTAIN":
		return uncertain
	}
	return unexpected
}

// ifUnexpected returns err, with the node and the command, unless it is nil or a restart explains it.
func ifUnexpected(c *redis.Client, command string, err error) error {
	if err == nil || outcomeOf(err) != unexpected {
		return nil
	}
	return fmt.Errorf("%s answers %s with %w", c.Options().Addr, command, err)
}
