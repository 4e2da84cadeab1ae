package load

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/rdb"
)

// What can happen to a key while its pieces are written.
var (
	errExpired = errors.New("the key has expired")
	errChanged = errors.New("another client or importer has changed the key meanwhile")
)

// inPieces builds up a large collection, and begins again after any failure: a piece of a list cannot be repeated.
func (w *writer) inPieces(k *key) error {
	var final error // another attempt would not help
	err := w.single.Retry(w.ctx, func() error {
		err := w.sendPieces(k)
		if errors.Is(err, errExpired) || errors.Is(err, errChanged) || errors.As(err, new(*rdb.FileError)) {
			final = err
			return nil
		}
		return err
	})
	return cmp.Or(final, err)
}

// sendPieces writes no element without its TTL, unless a piece is too large for a transaction. The repeat of an
// interrupted import leaves out a key that has expired by then, so a part without a TTL would stay for good.
func (w *writer) sendPieces(k *key) error {
	if err := w.sendPiece(k, beforePieces(k), false); err != nil {
		return err
	}
	expiry, sent := setExpiry(k), tally{timed: newLifetimes(time.Now().UnixMilli())}
	err := k.file.Pieces(func(v rdb.Value) error {
		sent.add(&v)
		commands := append(addPiece(k.Name, v), expiry...)
		hasTTLs := len(expiry) > 0 || len(v.Deadlines) > 0
		if !isNear(lastDeadline(&v)) { // otherwise the next piece may create the key again
			expiry = nil
		}
		return w.sendPiece(k, commands, hasTTLs && queuedBytes(commands) <= w.limits.argument())
	})
	if err != nil {
		return err
	}
	if err := w.sendPiece(k, afterPieces(k), false); err != nil {
		return err
	}
	return w.checkLength(k, sent)
}

// isNear reports whether the cluster may regard a deadline as passed.
func isNear(deadline int64) bool { return deadline <= time.Now().UnixMilli()+clockMargin }

func (w *writer) sendPiece(k *key, commands []command, atomically bool) (err error) {
	if atomically {
		err = transact(w.ctx, w.single.Client(k.target), commands)
	} else {
		_, err = pipeline(w.ctx, w.single.Client(k.target), commands)
	}
	if !w.keepExpired && k.deadline() <= time.Now().UnixMilli() { // further pieces would create it again
		return errExpired
	}
	return err
}

// transact runs commands in a transaction, and returns the first error. Unlike go-redis's TxPipeline, it does not hide
// why a command was not queued.
func transact(ctx context.Context, c *redis.Client, commands []command) error {
	pipe := c.Pipeline()
	pipe.Do(ctx, "MULTI")
	for _, args := range commands {
		pipe.Do(ctx, args...)
	}
	exec := pipe.Do(ctx, "EXEC")
	if _, err := pipe.Exec(ctx); err != nil {
		return err
	}
	replies, err := exec.Slice()
	for _, reply := range replies {
		if failure, failed := reply.(error); failed {
			return failure
		}
	}
	return err
}

// queuedBytes returns at least what commands count toward the limit of a transaction.
func queuedBytes(commands []command) (n int) {
	const perCommand, perArgument = 1 << 10, 64 // the second includes an argument that is a word or a number
	for _, c := range commands {
		n += perCommand + perArgument*len(c)
		for _, arg := range c {
			data, _ := arg.([]byte)
			n += len(data)
		}
	}
	return n
}
