package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/redis/go-redis/v9"

	"shoal/internal/snapshot"
	"shoal/internal/tool/refusal"
	"shoal/internal/tool/remote"
	"shoal/internal/types"
)

// settleTimeout is the longest wait of one IMPORT SETTLE.
const settleTimeout = 15 * time.Second

// batch is the entries of one pipeline.
type batch struct {
	db      int // in the cluster
	entries []snapshot.Entry
	bytes   int
}

// weight is the batch's share of inFlightBytes.
func (b batch) weight() int64 { return int64(min(b.bytes, inFlightBytes)) }

// written is the outcome for a batch's keys.
type written struct {
	restored  int64
	found     int64    // see Report.Found
	collapsed int64    // see Report.Collapsed
	kept      [][]byte // the keys that existed
	oversized []oversizedKey
}

// oversizedKey is a key whose name or values exceed a limit of the cluster. The cluster of the backup may have had a
// higher limit, or have lowered it since the key was written.
type oversizedKey struct {
	db      int
	name    string
	refusal error
}

func (k oversizedKey) Error() string {
	return fmt.Sprintf("key %.100q of database %d, which is too large for this cluster (%v)", k.name, k.db, k.refusal)
}

func isOversized(err error) bool {
	return refusal.KeyTooLarge(err) || isReply(err) && err.Error() == types.ErrKeyTooLong
}

// pendingEntry is an entry that has no final reply yet.
type pendingEntry struct {
	snapshot.Entry
	uncertain bool // an earlier attempt may have written it
	collapsed bool // its row has lost its siblings
}

// pendingEntries returns a batch's entries. A strong database has no siblings, so it gets the values that reads show.
func pendingEntries(b batch, strong bool) []pendingEntry {
	pending := make([]pendingEntry, len(b.entries))
	for i, e := range b.entries {
		pending[i].Entry = e
		if strong {
			if row, collapsed, err := types.CollapseSaved(e.Row); err == nil { // VRESTORE reports a bad row
				pending[i].Row, pending[i].collapsed = row, collapsed
			}
		}
	}
	return pending
}

// write restores a batch, and repeats the writes that fail.
//
// A write without a clear reply may exist on a dead node alone. If it were repeated at once, the two attempts would
// merge when that node returns, and leave siblings, doubled counters or doubled list elements. So it is repeated only
// after all owners are up and in sync, when the second attempt sees the first. A strong database runs the two
// attempts one after the other, so it needs no such wait.
func (c *Cluster) write(ctx context.Context, b batch, replace bool) (done written, err error) {
	strong := c.isStrong(b.db)
	pending, unsettled := pendingEntries(b, strong), false
	err = c.retry(ctx, func(node remote.Options) error {
		if unsettled {
			wait := min(max(c.patience, time.Second), settleTimeout)
			if err := c.client(node, 0).Do(ctx, "IMPORT", "SETTLE", wait.Milliseconds()).Err(); err != nil {
				return fmt.Errorf("a write with no clear result is repeated only when all nodes are up: %w", err)
			}
			unsettled = false
		}
		var failure error
		sent, replies := pending, send(ctx, c.client(node, b.db), pending, replace)
		pending = nil
		for i, e := range sent {
			switch err := replies[i]; {
			case err == nil:
				done.restored++
				if e.collapsed {
					done.collapsed++
				}
			case hasCode(err, "BUSYKEY") && e.uncertain:
				done.found++
				if e.collapsed {
					done.collapsed++
				}
			case hasCode(err, "BUSYKEY"):
				done.kept = append(done.kept, e.Key)
			case isOversized(err):
				done.oversized = append(done.oversized, oversizedKey{b.db, string(e.Key), err})
			default:
				if mayBeApplied(err) {
					e.uncertain, unsettled = true, !strong
				}
				if failure == nil || isTransient(failure) && !isTransient(err) {
					failure = fmt.Errorf("key %.100q of database %d: %w", e.Key, b.db, withSizeHint(err, len(e.Row)))
				}
				pending = append(pending, e)
			}
		}
		return failure
	})
	return done, err
}

// withSizeHint explains why a node may have closed the connection in the middle of a large row.
func withSizeHint(err error, rowBytes int) error {
	if rowBytes < inFlightBytes || isReply(err) && !redis.HasErrorPrefix(err, "Protocol error") {
		return err
	}
	return fmt.Errorf("%w (the key has %s: before release 0.4.0, a node needs a larger proto-max-bulk-len, "+
		"client-query-buffer-limit and maxmemory-clients than that)", err, humanize.IBytes(uint64(rowBytes)))
}

// send runs VRESTORE for each entry in one pipeline, and returns the error of each.
func send(ctx context.Context, client *redis.Client, entries []pendingEntry, replace bool) []error {
	pipeline, commands := client.Pipeline(), make([]*redis.StatusCmd, len(entries))
	for i, e := range entries {
		args := []any{"VRESTORE", e.Key, e.Row, "REPLACE"}
		if !replace {
			args = args[:3]
		}
		commands[i] = redis.NewStatusCmd(ctx, args...)
		_ = pipeline.Process(ctx, commands[i]) // it only queues the command
	}
	_, failure := pipeline.Exec(ctx)
	errs := make([]error, len(entries))
	for i, command := range commands {
		if command.Val() != "OK" { // a failed login leaves the commands without an error of their own
			errs[i] = cmp.Or(command.Err(), failure, errUnexpectedReply)
		}
	}
	return errs
}

var errUnexpectedReply error = stopError{errors.New("the node's reply to VRESTORE is not OK")}

// mayBeApplied reports whether a write that failed may have taken effect.
func mayBeApplied(err error) bool {
	if isReply(err) {
		return hasCode(err, "UNCERTAIN")
	}
	var network *net.OpError
	return !errors.As(err, &network) || network.Op != "dial"
}
