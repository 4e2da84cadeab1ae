package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"
)

const (
	loadConnections = 50
	loadPause       = 10 * time.Millisecond // between two rounds of one connection
)

// load is clients that write and read back while nodes are replaced.
type load struct {
	writers  []*writer
	contests []*contest
	done     sync.WaitGroup
	stopped  atomic.Bool
	rounds   atomic.Int64 // acknowledged
	retries  atomic.Int64
}

// writer is one connection, which moves to the next node after an error.
type writer struct {
	id           int
	acknowledged int // its rounds below this number
	err          error
}

// startLoad starts the connections. Loads with different pass numbers write different keys. In each of the
// contended databases, clients of all nodes also compete for counters and a lock.
func startLoad(c cluster, pass int, contended []int) (*load, error) {
	l := &load{}
	for _, db := range contended {
		for _, g := range newGames(pass) {
			x, err := newContest(c, db, g)
			if err != nil {
				return nil, err
			}
			l.contests = append(l.contests, x)
		}
	}
	for _, x := range l.contests {
		for node := range c {
			l.done.Go(func() { x.compete(node, &l.stopped) })
		}
	}
	for id := range loadConnections {
		w := &writer{id: pass*loadConnections + id}
		l.writers = append(l.writers, w)
		l.done.Go(func() { w.err = l.run(w, c) })
	}
	return l, nil
}

// round is the writes of one round, which may be repeated, and the reads that show them.
func (w *writer) round(i int) ([]command, []check) {
	return []command{words("SET load:%d:%d %d", w.id, i, i), words("HSET load:%d field%d %d", w.id, i, i)},
		[]check{
			{words("GET load:%d:%d", w.id, i), fmt.Sprint(i)}, {words("HGET load:%d field%d", w.id, i), fmt.Sprint(i)},
		}
}

func (l *load) run(w *writer, c cluster) error {
	rng := rand.New(rand.NewPCG(uint64(w.id), 0))
	for at := w.id; !l.stopped.Load(); at++ {
		client := redis.NewClient(clientOptions(c[at%len(c)].Addr))
		var err error
		for ; err == nil && !l.stopped.Load(); time.Sleep(loadPause) {
			if err = w.step(client, rng); err == nil {
				l.rounds.Add(1)
			}
		}
		_ = client.Close()
		if errors.Is(err, errLost) {
			return err
		}
		if err != nil {
			l.retries.Add(1)
		}
	}
	return nil
}

var errLost = errors.New("an acknowledged write was not read back")

// step writes the next round and reads back a random earlier one.
func (w *writer) step(c *redis.Client, rng *rand.Rand) error {
	ctx := context.Background()
	writes, _ := w.round(w.acknowledged)
	for _, write := range writes {
		if err := c.Do(ctx, write...).Err(); err != nil {
			return err
		}
	}
	w.acknowledged++
	_, checks := w.round(rng.IntN(w.acknowledged))
	for _, x := range checks {
		got, err := c.Do(ctx, x.read...).Text()
		if err != nil && !errors.Is(err, redis.Nil) {
			return err
		}
		if got != x.want {
			return fmt.Errorf("%w: %s answers %q with %q", errLost, c.Options().Addr, x.read, got)
		}
	}
	return nil
}

// awaitProgress waits until the cluster has acknowledged about 20 more rounds for each connection, and
// the contests have advanced through every node that runs.
func (l *load) awaitProgress() error {
	goal := l.rounds.Load() + 20*loadConnections
	for _, x := range l.contests {
		if err := x.awaitProgress(); err != nil {
			return fmt.Errorf("%s: %w", x.name, err)
		}
	}
	return eventually("the load makes progress", func() error {
		if left := goal - l.rounds.Load(); left > 0 {
			return fmt.Errorf("%d rounds are missing", left)
		}
		return nil
	})
}

// stop ends the load and returns the reads that show every acknowledged write.
func (l *load) stop() (all []check, err error) {
	l.stopped.Store(true)
	l.done.Wait()
	for _, w := range l.writers {
		err = errors.Join(err, w.err)
		for i := range w.acknowledged {
			_, checks := w.round(i)
			all = append(all, checks...)
		}
	}
	return all, err
}
