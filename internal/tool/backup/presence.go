package backup

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/snapshot"
	"shoal/internal/tool/remote"
	"shoal/internal/types"
)

// clockSlack is how far a node's clock may be ahead of the tool's. A key that expires within it may be gone already.
const clockSlack = 2 * time.Second

// Absent describes keys of a backup that a cluster does not have. Keys that have expired do not count.
type Absent struct {
	Keys    int64
	Bytes   int64  // of their names and saved rows
	Example []byte // the name of one of them
}

// absentCounter adds up absent keys. It is safe for concurrent use.
type absentCounter struct {
	mu    sync.Mutex
	total Absent
}

func (c *absentCounter) add(entries []snapshot.Entry) {
	soon := time.Now().Add(clockSlack).UnixMilli()
	for _, e := range entries {
		if hasExpired(e.Row, soon) {
			continue
		}
		c.mu.Lock()
		c.total.Keys++
		c.total.Bytes += int64(len(e.Key) + len(e.Row))
		c.total.Example = e.Key
		c.mu.Unlock()
	}
}

// hasExpired reports whether the value that reads show of a saved row is gone at a time in Unix ms.
func hasExpired(row []byte, at int64) bool {
	x, err := types.ExportRow(row)
	if err != nil {
		return false
	}
	lasts := func(deadline int64) bool { return deadline == 0 || deadline > at }
	return !lasts(x.Expiry) || x.Value.Deadlines != nil && !slices.ContainsFunc(x.Value.Deadlines, lasts)
}

// lacks returns the entries of a batch whose keys do not exist.
func (c *Cluster) lacks(ctx context.Context, b batch) (absent []snapshot.Entry, err error) {
	err = c.retry(ctx, func(node remote.Options) error {
		pipeline := c.client(node, b.db).Pipeline()
		replies := make([]*redis.IntCmd, len(b.entries))
		for i, e := range b.entries {
			replies[i] = pipeline.Exists(ctx, string(e.Key))
		}
		if _, err := pipeline.Exec(ctx); err != nil {
			return err
		}
		for i, reply := range replies {
			if reply.Val() == 0 {
				absent = append(absent, b.entries[i])
			}
		}
		return nil
	})
	return absent, err
}
