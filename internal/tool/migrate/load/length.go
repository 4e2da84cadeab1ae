package load

import (
	"fmt"
	"time"

	"shoal/internal/rdb"
)

var lengthCommands = map[rdb.Kind]string{
	rdb.List: "LLEN", rdb.Set: "SCARD", rdb.SortedSet: "ZCARD", rdb.Hash: "HLEN", rdb.Streams: "XLEN",
}

// tally counts the elements of a key's pieces.
type tally struct {
	total, withTTL int64
	timed          lifetimes // of those with a TTL, as database 0
}

func (t *tally) add(v *rdb.Value) {
	t.total += int64(lengthOf(v))
	for _, at := range v.Deadlines {
		if at != 0 {
			t.withTTL++
			t.timed.add(0, at)
		}
	}
}

// lengthOf returns the elements of a piece.
func lengthOf(v *rdb.Value) int {
	switch v.Kind {
	case rdb.Hash:
		return len(v.Items) / 2
	case rdb.Streams:
		return len(v.Stream.Entries)
	}
	return len(v.Items)
}

// checkLength fails if another client, such as a second importer, has changed a key between its pieces.
func (w *writer) checkLength(k *key, sent tally) error {
	length, err := w.single.Client(k.target).Do(w.ctx, lengthCommands[k.Kind], k.Name).Int64()
	if err != nil || length == 0 && isNear(k.deadline()) {
		return err
	}
	least := sent.total - sent.withTTL + sent.timed.alive(0, time.Now().UnixMilli())
	if length < least || length > sent.total {
		return fmt.Errorf("%w: it has %d elements instead of %d", errChanged, length, sent.total)
	}
	return nil
}
