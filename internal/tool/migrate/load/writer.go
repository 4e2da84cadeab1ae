package load

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"

	"github.com/redis/go-redis/v9"

	"shoal/internal/rdb"
	"shoal/internal/tool/migrate/apply"
	"shoal/internal/tool/refusal"
)

const (
	senders    = 4 // connections for batches, each with one batch in flight
	batchKeys  = 500
	batchBytes = 1 << 20
	// maxBatchedString keeps the batches in flight small. A longer string is written by itself.
	maxBatchedString = 4 << 20
)

// batch is a pipeline of commands that each overwrite or delete one key of a database, named by their first argument.
type batch struct {
	db       int
	commands []command
	bytes    int
}

// writer writes keys to the cluster, in no particular order. Its methods must not be called concurrently.
type writer struct {
	ctx     context.Context // ends at the first failure of a batch
	cancel  context.CancelCauseFunc
	single  *apply.Target // for what is not batched
	filling batch
	queue   chan batch
	running sync.WaitGroup

	keepExpired bool // see Options.KeepExpired
	limits      Limits
}

func newWriter(ctx context.Context, o *Options) *writer {
	w := &writer{single: o.connect("large"), queue: make(chan batch), keepExpired: o.KeepExpired, limits: o.Limits}
	w.ctx, w.cancel = context.WithCancelCause(ctx)
	for i := range senders {
		t := o.connect(strconv.Itoa(i))
		w.running.Go(func() {
			defer t.Close()
			for b := range w.queue {
				if err := b.send(w.ctx, t); err != nil {
					w.cancel(err)
					return
				}
			}
		})
	}
	return w
}

// close writes what remains, unless the caller has failed, and returns the first error of either.
func (w *writer) close(failure error) error {
	if failure == nil {
		failure = w.flush()
	}
	if failure != nil {
		w.cancel(failure)
	}
	close(w.queue)
	w.running.Wait()
	w.single.Close()
	defer w.cancel(nil)
	return context.Cause(w.ctx)
}

// add queues a command that may be repeated.
func (w *writer) add(db int, c command, bytes int) error {
	if b := &w.filling; b.db != db || len(b.commands) == batchKeys || b.bytes+bytes > batchBytes {
		if err := w.flush(); err != nil {
			return err
		}
	}
	w.filling = batch{db: db, commands: append(w.filling.commands, c), bytes: w.filling.bytes + bytes}
	return nil
}

func (w *writer) flush() error {
	if len(w.filling.commands) == 0 {
		return nil
	}
	select {
	case w.queue <- w.filling:
		w.filling = batch{}
		return nil
	case <-w.ctx.Done():
		return context.Cause(w.ctx)
	}
}

// send repeats the commands that failed, until all have succeeded or one is refused for good.
func (b batch) send(ctx context.Context, t *apply.Target) error {
	err := t.Retry(ctx, func() (err error) {
		b.commands, err = pipeline(ctx, t.Client(b.db), b.commands)
		return err
	})
	if err != nil && ctx.Err() == nil {
		return fmt.Errorf("cannot write %s: %w", keyName(b.commands[0][1].([]byte), b.db), err)
	}
	return err
}

// pipeline runs commands, and returns those that failed with the error of the first.
func pipeline(ctx context.Context, c *redis.Client, commands []command) (failed []command, first error) {
	pipe := c.Pipeline()
	for _, args := range commands {
		pipe.Do(ctx, args...)
	}
	replies, err := pipe.Exec(ctx)
	for i, reply := range replies {
		if reply.Err() != nil {
			failed, first = append(failed, commands[i]), cmp.Or(first, reply.Err())
		}
	}
	if err != nil && (first == nil || !errors.As(err, new(redis.Error))) { // the connection has failed
		return commands, err
	}
	return failed, first
}

// run runs a command that may be repeated, and waits for it.
func (w *writer) run(db int, c command) error {
	return w.single.Retry(w.ctx, func() error { return w.single.Client(db).Do(w.ctx, c...).Err() })
}

// key writes a key that has been measured.
func (w *writer) key(k *key) (err error) {
	switch {
	case k.Kind == rdb.String && k.bytes > maxBatchedString:
		err = w.run(k.target, wholeKey(k))
	case k.Kind == rdb.String || k.pieces == 1 && k.bytes <= rdb.PieceBytes:
		return w.add(k.target, wholeKey(k), len(k.Name)+k.bytes)
	default:
		err = w.inPieces(k)
	}
	if errors.Is(err, errExpired) {
		w.single.Close() // so that a piece in flight settles first
		err = w.run(k.target, command{"DEL", k.Name})
	}
	if refusal.KeyTooLarge(err) {
		err = cmp.Or(w.run(k.target, command{"DEL", k.Name}), err)
	}
	if err != nil {
		return fmt.Errorf("cannot write %s: %w", keyName(k.Name, k.target), err)
	}
	return nil
}
