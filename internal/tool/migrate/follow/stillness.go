package follow

import (
	"context"
	"errors"
	"fmt"
	"strings"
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
	snapshot      string // changes whenever a restart or a snapshot may have lowered the count of changes
	changes       int64
	expiredFields int64
}

func writeCountsOf(fields info) writeCounts {
	return writeCounts{
		snapshot: strings.Join([]string{
			fields["run_id"], fields["rdb_saves"], fields["rdb_last_save_time"], fields["rdb_bgsave_in_progress"],
		}, " "),
		changes:       fields.number("rdb_changes_since_last_save"),
		expiredFields: fields.number("expired_subkeys") + fields.number("expired_fields"),
	}
}

var (
	errWritten   = errors.New("a client still writes to the source")
	errUncounted = errors.New("a snapshot, restart or failover of the source has hidden whether it took writes")
)

// since returns nil if no client has written between two counts of a server.
func (now writeCounts) since(before writeCounts) error {
	switch {
	case now.snapshot != before.snapshot || now.changes < before.changes:
		return errUncounted
	// A server may count the expiry of a hash field as a change, and that of the emptied hash as another.
	case now.changes-before.changes > 2*(now.expiredFields-before.expiredFields):
		return errWritten
	}
	return nil
}

// check fails if a client has written since the last call. If it cannot tell, it fails with errUncounted and begins
// the period again.
func (w *stillness) check(ctx context.Context, s *source) error {
	counts := map[string]writeCounts{}
	var uncounted error
	for _, shard := range s.list() {
		addr, _, err := s.primary(ctx, shard.Addr)
		if err != nil {
			return err
		}
		fields, err := s.info(ctx, addr, "default")
		if err != nil {
			return err
		}
		counts[addr] = writeCountsOf(fields)
		if w.last == nil {
			continue
		}
		switch err := counts[addr].since(w.last[addr]); {
		case errors.Is(err, errWritten):
			return fmt.Errorf("%w at %s", err, addr)
		case err != nil:
			uncounted = err
		}
	}
	if w.last == nil || uncounted != nil {
		w.since = time.Now()
	}
	w.last = counts
	return uncounted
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
