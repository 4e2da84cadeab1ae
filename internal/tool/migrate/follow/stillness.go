package follow

import (
	"context"
	"errors"
	"fmt"
	"time"

	"shoal/internal/sleep"
)

// stillPeriod is the least time for which the source must take no write after the operator has said that it takes none.
const stillPeriod = time.Second

// stillness checks that no client writes to the source. It reads the primaries' count of changes: in the stream, the
// removal of an expired key looks like a client's DEL, but that count leaves it out.
type stillness struct {
	since time.Time
	last  map[string]writeCounts // by address
}

type writeCounts struct {
	changes       int64 // since the last snapshot
	expiredFields int64
}

var errWritten = errors.New("a client still writes to the source")

// check fails if a client has written since the first call.
func (w *stillness) check(ctx context.Context, s *source) error {
	if w.last == nil {
		w.last, w.since = map[string]writeCounts{}, time.Now()
	}
	for _, shard := range s.list() {
		addr, _, err := s.primary(ctx, shard.Addr)
		if err != nil {
			return err
		}
		fields, err := s.info(ctx, addr, "default")
		if err != nil {
			return err
		}
		now := writeCounts{
			changes:       fields.number("rdb_changes_since_last_save"),
			expiredFields: fields.number("expired_subkeys") + fields.number("expired_fields"),
		}
		before, seen := w.last[addr]
		w.last[addr] = now
		// A server may count the expiry of a hash field as a change, and that of the emptied hash as another.
		if seen && now.changes-before.changes > 2*(now.expiredFields-before.expiredFields) {
			return fmt.Errorf("%w at %s: stop it and repeat --finish --frozen, or use --freeze instead",
				errWritten, addr)
		}
	}
	return nil
}

// await checks at least once more, and until stillPeriod has passed.
func (w *stillness) await(ctx context.Context, s *source) error {
	for {
		if err := w.check(ctx, s); err != nil || time.Since(w.since) >= stillPeriod {
			return err
		}
		if !sleep.For(ctx, roundPause) {
			return ctx.Err()
		}
	}
}
