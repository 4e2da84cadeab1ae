package apply

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"shoal/internal/tool/remote"
	"shoal/internal/types"
	"shoal/ring"
)

const (
	usualPatience = 10 * time.Minute // how long a step is retried
	retryPause    = 200 * time.Millisecond
	fullPatience  = 15 * time.Second // the same while the cluster is at maxmemory, which rarely ends by itself
	settleTimeout = 5 * time.Second  // of one IMPORT SETTLE
)

// Target is the cluster that an import writes to. It is not safe for concurrent use, so that nothing is written while
// it waits for earlier writes to settle.
type Target struct {
	Options remote.Options
	// Name is given to the connections. IMPORT SETTLE closes those of that name which a killed importer has left.
	Name string
	// Import, if set, names the import to the cluster, which then lets it write only to the databases that it has put
	// into import mode, and only until that ends.
	Import string
	// Waiting, if set, is called when a step fails and will be retried.
	Waiting func(cause error)
	// Patience, if set, is how long a step is retried, in place of ten minutes.
	Patience time.Duration

	clients [ring.Databases]*redis.Client
	settled bool // the outcome of every earlier write is known, including those of an earlier process
}

// Client returns the import source's client of a database. It is valid until a step of Retry fails.
func (t *Target) Client(db int) *redis.Client {
	if t.clients[db] == nil {
		o := t.Options.Redis(db)
		o.ClientName, o.DialerRetries = t.Name, 1
		o.OnConnect = t.introduce
		t.clients[db] = remote.NewClient(o)
	}
	return t.clients[db]
}

func (t *Target) introduce(ctx context.Context, c *redis.Conn) error {
	if t.Import != "" {
		if err := c.Do(ctx, "CLIENT", "IMPORT-SOURCE", "ON", t.Import).Err(); !isEarlierRelease(err) {
			return err
		}
	}
	return c.Do(ctx, "CLIENT", "IMPORT-SOURCE", "ON").Err()
}

// isEarlierRelease reports whether a node has refused an argument because it does not tell imports apart.
func isEarlierRelease(err error) bool { return redis.HasErrorPrefix(err, "wrong number of arguments") }

// Writable returns the databases under import, without those of other imports. It makes one attempt.
func (t *Target) Writable(ctx context.Context) ([]int64, error) {
	dbs, err := t.Client(0).Do(ctx, "IMPORT", "STATUS", "OWN").Int64Slice()
	if isEarlierRelease(err) {
		return t.Client(0).Do(ctx, "IMPORT", "STATUS").Int64Slice()
	}
	return dbs, err
}

// HasEnded reports whether an error includes the cluster's refusal of a write after IMPORT END.
func HasEnded(err error) bool {
	return err != nil && strings.Contains(err.Error(), strings.TrimPrefix(types.ErrImportEnded, "ERR "))
}

// Close closes the connections. The Target may be used again.
func (t *Target) Close() {
	for db, c := range t.clients {
		if c != nil {
			_ = c.Close() // no reply is awaited
			t.clients[db] = nil
		}
	}
	t.settled = false
}

// Retry runs step until it succeeds, fails for good or has failed for ten minutes. Before each attempt it makes sure
// that no earlier write can still take effect, which needs all nodes to be up.
func (t *Target) Retry(ctx context.Context, step func() error) error {
	var failedAt time.Time
	patience := cmp.Or(t.Patience, usualPatience)
	for {
		err := t.settle(ctx)
		if err == nil {
			err = step()
		}
		switch {
		case err == nil:
			return nil
		case ctx.Err() != nil:
			t.Close() // a write may still be in flight
			return ctx.Err()
		case !transient(err):
			return err
		case failedAt.IsZero():
			failedAt = time.Now()
			if t.Waiting != nil {
				t.Waiting(err)
			}
		case time.Since(failedAt) > fullPatience && strings.Contains(err.Error(), "OOM command not allowed"):
			return fmt.Errorf("the data does not fit: raise %s on every node (%w)", exceededSetting(err), err)
		case time.Since(failedAt) > patience:
			return fmt.Errorf("the cluster has not accepted writes for %v: %w", patience, err)
		}
		t.Close()
		select {
		case <-ctx.Done():
		case <-time.After(retryPause):
		}
	}
}

// exceededSetting returns the limit that an OOM error is about.
func exceededSetting(err error) string {
	if strings.Contains(err.Error(), "'maxmemory-clients'") {
		return "maxmemory-clients"
	}
	return "maxmemory"
}

func (t *Target) settle(ctx context.Context) error {
	if t.settled {
		return nil
	}
	err := t.Client(0).Do(ctx, "IMPORT", "SETTLE", settleTimeout.Milliseconds()).Err()
	t.settled = err == nil
	return err
}

// final is an error that another attempt cannot fix.
type final struct{ error }

func (f final) Unwrap() error { return f.error }

// unconfirmed is the error of a unit that was refused, or whose outcome is unknown. Within EXEC it has any prefix.
type unconfirmed struct{ error }

var transientPrefixes = []string{
	"UNCERTAIN", "NOREPLICAS", "CLUSTERDOWN", "TRYAGAIN", "LOADING", "MISCONF", "OOM", "BUSY", "TIMEOUT",
}

// transient reports whether err is a failure of the connection, or a reply that depends on the cluster's health.
func transient(err error) bool {
	var reply redis.Error
	if errors.As(err, new(final)) {
		return false
	}
	if errors.As(err, new(unconfirmed)) || !errors.As(err, &reply) {
		return true
	}
	prefix, _, _ := strings.Cut(reply.Error(), " ")
	return slices.Contains(transientPrefixes, prefix)
}

// command converts arguments for go-redis.
func command(args [][]byte) []any {
	converted := make([]any, len(args))
	for i, arg := range args {
		converted[i] = arg
	}
	converted[0] = string(args[0]) // go-redis looks at the name
	return converted
}
