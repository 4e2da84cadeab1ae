package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

// watchedCounter is a number that clients read under WATCH and write back, increased by one, in a transaction. No two
// acknowledged transactions may write the same number, and every increment must come from a transaction that was
// acknowledged or has an unknown outcome.
type watchedCounter struct {
	name   string
	inHash bool // the number is a field of a large hash, which WATCH observes differently from a string

	mu        sync.Mutex
	written   []int // by acknowledged transactions
	doubtful  []int // by transactions with an unknown outcome
	conflicts int
}

const counterField = "count"

func (w *watchedCounter) key() string { return w.name }

func (w *watchedCounter) prepare(c *redis.Client) error {
	writes := []command{w.store(0)}
	if w.inHash {
		for i := range 200 {
			writes = append(writes, words("HSET %s field%d v", w.name, i))
		}
	}
	return writeAll(c, writes)
}

func (w *watchedCounter) fetch() command {
	if w.inHash {
		return command{"HGET", w.name, counterField}
	}
	return command{"GET", w.name}
}

func (w *watchedCounter) store(n int) command {
	if w.inHash {
		return command{"HSET", w.name, counterField, n}
	}
	return command{"SET", w.name, n}
}

func (w *watchedCounter) play(nodes []*redis.Client, through int) (bool, error) {
	ctx, c := context.Background(), nodes[through]
	next := 0 // until the transaction is sent
	err := c.Watch(ctx, func(tx *redis.Tx) error {
		read := redis.NewCmd(ctx, w.fetch()...)
		_ = tx.Process(ctx, read) // Int returns the error
		n, err := read.Int()
		if err != nil {
			return err
		}
		time.Sleep(rand.N(loadPause)) // lets other clients write, and the key change its coordinator
		next = n + 1
		_, err = tx.TxPipelined(ctx, func(p redis.Pipeliner) error { return p.Do(ctx, w.store(next)...).Err() })
		return err
	}, w.name)

	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case err == nil:
		w.written = append(w.written, next)
		return true, nil
	case errors.Is(err, redis.TxFailedErr):
		w.conflicts++
		return false, nil
	case next > 0 && outcomeOf(err) == uncertain:
		w.doubtful = append(w.doubtful, next)
	}
	return false, ifUnexpected(c, "a command of the transaction", err)
}

func (w *watchedCounter) judge(c *redis.Client) error {
	final, err := c.Do(context.Background(), w.fetch()...).Int()
	if err != nil {
		return err
	}
	acknowledged := map[int]bool{}
	for _, n := range w.written {
		if acknowledged[n] {
			return fmt.Errorf("an update was lost: two transactions wrote %d", n)
		}
		if n > final {
			return fmt.Errorf("an update was lost: %d was written, and %s returns %d", n, c.Options().Addr, final)
		}
		acknowledged[n] = true
	}
	for n := 1; n <= final; n++ {
		if !acknowledged[n] && !slices.Contains(w.doubtful, n) {
			return fmt.Errorf("%d was written by a transaction that was aborted or refused", n)
		}
	}
	return nil
}

func (w *watchedCounter) summary() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return fmt.Sprintf("%d increments, %d aborted, %d unknown", len(w.written), w.conflicts, len(w.doubtful))
}
