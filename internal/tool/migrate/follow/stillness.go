package follow

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"shoal/internal/sleep"
	"shoal/internal/tool/migrate/rewrite"
)

// stillPeriod is the least time for which the source must take no write after the operator has said that it takes none.
const stillPeriod = time.Second

// stillness checks that no client writes to the source. It reads the primaries' statistics, because in the stream the
// removal of an expired key looks like a client's DEL.
type stillness struct {
	since time.Time
	last  map[string]writeCounts // by address
}

// writeCounts are the statistics of a server that show writes.
type writeCounts struct {
	process  string
	snapshot string // changes whenever a snapshot may have lowered changes
	changes  int64
	harmless int64 // at least the changes that no write has made

	// The calls of write commands, also of those that changed nothing. One that was blocked counts when it times out.
	writes, blockingWrites, blockedClients int64
}

func writeCountsOf(fields info) writeCounts {
	c := writeCounts{
		process:  fields["run_id"],
		snapshot: fields["rdb_saves"] + " " + fields["rdb_last_save_time"] + " " + fields["rdb_bgsave_in_progress"],
		changes:  fields.number("rdb_changes_since_last_save"),

		blockedClients: fields.number("blocked_clients"),
	}
	// A server may count the expiry of a hash field as a change, and that of the emptied hash as another. PFCOUNT
	// stores its result.
	c.harmless = 2*(fields.number("expired_subkeys")+fields.number("expired_fields")) + fields.calls("pfcount")
	for field := range fields {
		command := strings.TrimPrefix(field, commandStats)
		if writes, blocks := rewrite.IsWrite(command); blocks {
			c.blockingWrites += fields.calls(command)
		} else if writes {
			c.writes += fields.calls(command)
		}
	}
	return c
}

var (
	errWritten  = errors.New("the source has taken a write")
	errReplaced = errors.New("the source has restarted or failed over, and may have taken writes")
)

// since returns nil if no client has written between two counts of a server.
func (now writeCounts) since(before writeCounts) error {
	written := now.changes-before.changes > now.harmless-before.harmless
	if now.snapshot != before.snapshot || now.changes < before.changes {
		written = now.writes != before.writes || now.blockingWrites-before.blockingWrites > before.blockedClients
	}
	switch {
	case now.process != before.process:
		return errReplaced
	case written:
		return errWritten
	}
	return nil
}

// check fails if a client may have written since the first call.
func (w *stillness) check(ctx context.Context, s *source) error {
	counts := map[string]writeCounts{}
	for _, shard := range s.list() {
		addr, _, err := s.primary(ctx, shard.Addr)
		if err != nil {
			return err
		}
		fields, err := s.info(ctx, addr, "all")
		if err != nil {
			return err
		}
		counts[addr] = writeCountsOf(fields)
		if err := counts[addr].since(w.last[addr]); err != nil && w.last != nil {
			return fmt.Errorf("%w at %s", err, addr)
		}
	}
	if w.last == nil {
		w.since = time.Now()
	}
	w.last = counts
	return nil
}

// checkIfReported is check, but a source that does not report its statistics passes.
func (w *stillness) checkIfReported(ctx context.Context, s *source) error {
	if err := w.check(ctx, s); errors.Is(err, errWritten) || errors.Is(err, errReplaced) {
		return err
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
