package backup

import (
	"context"
	"io"
	"time"

	"shoal/internal/tool/progress"
	"shoal/ring"
)

// countTimeout is how long the count of a cluster's keys may delay a backup.
const countTimeout = 2 * time.Second

// keyMeter returns a meter of the cluster's keys. Partitions are no measure of progress, because a single one holds all
// of a strong database, or of one of databases 1 to 15.
func (c *Cluster) keyMeter(ctx context.Context, out io.Writer, task string) *progress.Meter {
	return progress.New(out, task, c.countKeys(ctx), "keys")
}

// countKeys returns the number of keys in all databases, or 0 if the user may not ask or the cluster cannot tell.
func (c *Cluster) countKeys(ctx context.Context) (total int64) {
	ctx, cancel := context.WithTimeout(ctx, countTimeout)
	defer cancel()
	for db := range ring.Databases {
		client := c.current().Client(db)
		keys, err := client.DBSize(ctx).Result()
		_ = client.Close() // nothing is pending
		if err != nil {
			return 0
		}
		total += keys
	}
	return total
}
