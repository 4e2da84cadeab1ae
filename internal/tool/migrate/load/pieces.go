package load

import (
	"cmp"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/rdb"
)

// errExpired means that a key has expired while its pieces were written.
var errExpired = errors.New("the key has expired")

// inPieces builds up a large collection, and begins again after any failure: a piece of a list cannot be repeated.
func (w *writer) inPieces(k *key) error {
	var final error // another attempt would not help
	err := w.single.Retry(w.ctx, func() error {
		err := w.sendPieces(k)
		if errors.Is(err, errExpired) || errors.As(err, new(*rdb.FileError)) {
			final = err
			return nil
		}
		return err
	})
	return cmp.Or(final, err)
}

// sendPieces writes no element without its TTL. The repeat of an interrupted import leaves out a key that has expired
// by then, so a part without a TTL would stay for good.
func (w *writer) sendPieces(k *key) error {
	c := w.single.Client(k.target)
	if err := w.sendPiece(k, c.Pipeline(), beforePieces(k)); err != nil {
		return err
	}
	expiry := setExpiry(k)
	err := k.file.Pieces(func(v rdb.Value) error {
		commands := append(addPiece(k.Name, v), expiry...)
		pipe := c.Pipeline()
		if len(expiry) > 0 || len(v.Deadlines) > 0 {
			pipe = c.TxPipeline()
		}
		if lastDeadline(&v) > time.Now().UnixMilli()+clockMargin { // otherwise the next piece may create the key again
			expiry = nil
		}
		return w.sendPiece(k, pipe, commands)
	})
	if err != nil {
		return err
	}
	return w.sendPiece(k, c.Pipeline(), afterPieces(k))
}

func (w *writer) sendPiece(k *key, pipe redis.Pipeliner, commands []command) error {
	_, err := execute(w.ctx, pipe, commands)
	if !w.keepExpired && k.deadline() <= time.Now().UnixMilli() { // further pieces would create it again
		return errExpired
	}
	return err
}
